// Runs a job's frozen backbone and its last stage's step under the null driver, and prints their costs. The arguments are
// the job's folder and the compile mode.

import { loadWithKoffi } from '@thaw/engine/tensorflow/library.ts';
import { withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { logitLayers } from '@thaw/plan/activation-sizes.ts';
import { gpuBackwardSeconds, gpuInferenceSeconds } from '@thaw/plan/gpu-times.ts';
import type { PreparedStage } from '@thaw/plan/prepared-job.ts';
import { countsOf } from '../../test/gpu/steady-state.ts';
import { openStages, prepareFolder } from './prepared-step.ts';
import type { Work } from './roofline.ts';

const [folder, mode] = process.argv.slice(2) as [string, CompileMode];
const prepared = await prepareFolder(folder, [`trainers.compile=${mode !== 'off'}`]);
const { model, input, open } = await openStages(prepared, mode);
const takeCounters = loadWithKoffi('libcuda.so.1')('const char *nullGpuTake()');

function measure(samples: number, plannedSeconds: number, run: () => unknown): Work {
  run();
  takeCounters();
  const flops: number[] = [];
  if (model.device)
    model.device.observer = {
      setCompiling() {},
      beginDeviceCall() {},
      endDeviceCall() {},
      addFlops: (count) => flops.push(count),
    };
  run();
  const { busyMs, launches } = countsOf([{ counters: JSON.parse(takeCounters() as string) }]);
  return {
    milliseconds: busyMs / samples,
    flops: Math.max(...flops) / samples,
    kernels: launches,
    plannedMilliseconds: 1000 * plannedSeconds,
  };
}

const graph = withoutAdapters(prepared.graph);
const last = graph.layers.findLast(({ path }) => path.startsWith('backbone/') && !logitLayers(graph).has(path));
const [backbone, blockSize] = [wholePrefix(upToEmbedding(graph, last?.path as string)), blockSizeOf(graph)];
const prefix = model.onGraph(graph).prefixProgram({ from: null, targets: [backbone], blockSize });
const frozen = measure(blockSize, gpuInferenceSeconds(prepared, backbone.prefix), () => prefix.run(input));

const stage = prepared.stages.at(-1) as PreparedStage;
const { microBatch } = stage.stage;
const { program, batch } = open(stage);
const step = measure(microBatch, gpuBackwardSeconds(prepared, stage) / microBatch, () => program.gradients(batch));
console.log(JSON.stringify({ frozen, step }));
process.exit(0);
