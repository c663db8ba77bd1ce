// Times a job's frozen backbone and its last stage's step on the GPU. The arguments are the job's folder and the compile mode.

import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { PreparedStage } from '@thaw/plan/prepared-job.ts';
import { spreadOf } from '../harness/statistics.ts';
import type { GpuTimes } from './gpu-step.ts';
import { openStages, prepareFolder } from './prepared-step.ts';

const [passes, batches] = [7, 8];

const [folder, mode] = process.argv.slice(2) as [string, CompileMode];
const prepared = await prepareFolder(folder, [`trainers.compile=${mode !== 'off'}`]);
const { engineClass, input, open } = await openStages(prepared, mode);

/** `run` computes all batches of a pass. The first pass compiles. */
async function measure(clips: number, run: () => unknown) {
  await run();
  const [wall, cpu]: [number[], number[]] = [[], []];
  for (let pass = 0; pass < passes; pass++) {
    const [start, before] = [performance.now(), process.cpuUsage()];
    await run();
    const { user, system } = process.cpuUsage(before);
    wall.push((performance.now() - start) / batches / clips);
    cpu.push((user + system) / 1000 / batches / clips);
  }
  return { wall: spreadOf(wall).median, cpu: spreadOf(cpu).median };
}

const head = open(prepared.stages[0] as PreparedStage).program;
const frozen = await measure(blockSizeOf(prepared.graph), () =>
  Array.from({ length: batches }, () => head.startFeatures(input)).map((finish) => finish()),
);
head.dispose();

const stage = prepared.stages.at(-1) as PreparedStage;
const { program, batch } = open(stage);
// The first call compiles the step's parts, and decides what a batch uploads.
program.gradients(batch);
const uploaded = await program.uploadBatch(batch);
const step = await measure(stage.stage.microBatch, async () => {
  for (let queued = 1; queued < batches; queued++) uploaded.gradients().dispose();
  const last = uploaded.gradients();
  await last.prefetchSums();
  last.dispose();
});

const libraries = `${engineClass.version.split(',')[0]}, ${/cuBLAS .*cuDNN [\d.]+/.exec(engineClass.gpu)?.[0]}`;
console.log(JSON.stringify({ frozen: frozen.wall, step: step.wall, stepCpu: step.cpu, libraries } satisfies GpuTimes));
process.exit(0);
