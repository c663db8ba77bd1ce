// How much faster a job trains on several GPUs than on one, in real runs on simulated A100s (test/gpu/README.md). The
// global batch is the same in every run. One GPU takes the faster of one and two shards. Several GPUs take the local steps
// that `thaw plan` advises, in one machine and on hosts with TLS. A slowdown divides every rate of the GPUs and the
// links, so that the CPU cores of this machine suffice for many GPUs.

import { mkdir, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import type { GpuScaling } from '@thaw/plan/gpu-scaling.ts';
import { advisedLocalStepsMax } from '@thaw/schedule/local-steps-advice.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import type { ThawOptions } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { runCommand } from '../harness/thaw-run.ts';
import { type GpuJob, gpuJobs, timedA100 } from './jobs.ts';
import { type EpochTimes, type Placement, timedEpochs } from './timed-epochs.ts';

interface Case {
  readonly job: GpuJob;
  readonly gpus: number;
  readonly slowdown: number;
}

interface Measured extends EpochTimes {
  readonly localSteps: number;
  /** The step time that `thaw plan` estimates, which knows of no slowdown. */
  readonly plannedSeconds: number;
}

export interface MultiGpuResult {
  readonly name: string;
  readonly title: string;
  readonly gpus: number;
  readonly slowdown: number;
  readonly one: Measured;
  /** Absent with a slowdown. */
  readonly machine?: Measured;
  readonly hosts: Measured;
}

const cases: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(Object.entries(gpuJobs).map(([name, job]) => [name, { job, gpus: 2, slowdown: 1 }])),
  'resnet50-8': { job: gpuJobs.resnet50, gpus: 8, slowdown: 20 },
};

const linkMegabits = 25_000;
/** The stage is long enough for any advice. A run ends when it has been measured. */
const stageEpochs = 100;
/** One slowed GPU gets short epochs, which do not change its step time. */
const slowedSingleSteps = 4;
const split = { train: 0.96, validation: 0.03, test: 0.01 };

export async function benchMultiGpu(options: BenchmarkOptions, print: Print): Promise<MultiGpuResult[]> {
  for (const [name, one] of namedCases(cases, options.cases)) {
    const measured = await inFolder((folder) => measure(one, path.join(folder, name), options, print), options.folder);
    const result = { name, title: one.job.title, gpus: one.gpus, slowdown: one.slowdown, ...measured };
    await saveResult<MultiGpuResult>('multi-gpu', result, ['name']);
  }
  return readResults('multi-gpu');
}

async function measure({ job, gpus, slowdown }: Case, cwd: string, options: BenchmarkOptions, print: Print) {
  const { steps = 64, epochs = slowdown === 1 ? 5 : 2 } = options;
  await mkdir(cwd, { recursive: true });
  const { env } = await nullGpu(cwd, timedA100(slowdown));
  const dataset = async (name: string, epochSteps: number): Promise<string> => {
    await mkdir(path.join(cwd, name), { recursive: true });
    return job.write(path.join(cwd, name), Math.floor(((epochSteps - 0.25) * job.batch) / split.train));
  };
  const source = await dataset('long', steps);
  const singleSource = slowdown === 1 ? source : await dataset('short', slowedSingleSteps);
  await runCommand(['certs', 'certs'], { cwd, env });
  const writeJob = ({ gpus: count }: Placement, shards: number, localSteps: number) => {
    const stages = [{ name: 'only', epochs: stageEpochs, ...job.stage }];
    const train = { microBatch: job.batch / shards, localSteps, schedule: { stages } };
    const rest = { trainers: { gpus: 1, replicas: 1, max: shards }, snapshot: { everySeconds: 86_400 } };
    const data = { source: count === 1 ? singleSource : source, shards, split };
    const text = JSON.stringify({ task: job.task, model: job.model, data, train, ...rest });
    return writeFile(path.join(cwd, 'job.yaml'), text);
  };
  const timed = async (placement: Placement, shards: number): Promise<Measured> => {
    await writeJob(placement, shards, 1);
    const where = { cwd, env: { ...env, NULL_GPU_COUNT: String(placement.gpus) } };
    const { advised } = await planned(placement, slowdown, where);
    // If the plan would leave GPUs idle, their best case is measured.
    const localSteps = advised.fastest.trainers < placement.gpus ? advisedLocalStepsMax : advised.localSteps;
    await writeJob(placement, shards, localSteps);
    const plannedSeconds = (await planned(placement, slowdown, where)).configured.stepSeconds;
    const times = await timedEpochs(placement, epochs, where);
    const measured = { localSteps, plannedSeconds, ...times };
    print(`${job.title}, ${JSON.stringify({ ...placement, shards })}: ${JSON.stringify(measured)}`);
    return measured;
  };
  const [whole, halves] = [await timed({ gpus: 1 }, 1), await timed({ gpus: 1 }, 2)];
  const one = whole.stepSeconds < halves.stepSeconds ? whole : halves;
  const machine = slowdown === 1 && (await timed({ gpus }, gpus));
  const hosts = await timed({ gpus, megabits: Math.round(linkMegabits / slowdown) }, gpus);
  return { one, ...(machine && { machine }), hosts };
}

/** The stage in `thaw plan`. Without a slowdown, the trainers share this machine's cores. */
async function planned({ gpus, megabits }: Placement, slowdown: number, where: ThawOptions) {
  const cores = slowdown === 1 ? ['--cores-per-trainer', String(availableParallelism() / gpus)] : [];
  const { stdout } = await runCommand(
    ['plan', 'job.yaml', '--json', '--link-speed', `${linkMegabits}Mbit`, ...cores],
    where,
  );
  const { estimates } = (JSON.parse(stdout) as { gpuScaling: GpuScaling }).gpuScaling;
  const placement = megabits === undefined ? 'machine' : 'nodes';
  const found = estimates.find((estimate) => estimate.gpus === gpus && estimate.placement === placement);
  const [configured, advised] = [found?.configured?.stages[0], found?.advised.stages[0]];
  if (!configured || !advised) throw new Error(`the plan has no estimate for ${gpus} GPUs`);
  return { configured, advised };
}
