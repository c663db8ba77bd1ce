// The compiled LoRA stage of the large video job on simulated A100s, each on a host of its own, with TLS and 10 Gbit/s.
// Four hosts have four micro-batches per step each, as 32 hosts do in that job. Decoding is replayed.

import path from 'node:path';
import type { GpuScaling } from '@thaw/plan/gpu-scaling.ts';
import { largeVideoWorkload } from '../../test/gpu/full-size.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { writeWorkload } from '../../test/gpu/workloads.ts';
import { type ThawOptions, thawOutput } from '../../test/support/thaw-process.ts';
import { timedA100 } from '../gpus/jobs.ts';
import { type EpochTimes, timedEpochs } from '../gpus/timed-epochs.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { writeVideos } from '../video/synthetic-videos.ts';

export interface CompiledHostsResult extends EpochTimes {
  readonly hosts: number;
  /** Divides the rates of the GPUs and the links, so that one core stands in for this many. */
  readonly slowdown: number;
  /** The plan's step time, times the slowdown. */
  readonly plannedSeconds: number;
}

/** The copy of a clip of three segments at 224 pixels. */
export const copyBytes = 315_392;

/** A trainer's environment for clips of three segments at 224 pixels. */
export const replayedDecoding = {
  NODE_OPTIONS: `--require ${JSON.stringify(path.join(import.meta.dirname, 'replay-decoding.cjs'))}`,
  REPLAYED_ROW_BYTES: String(3 * 8 * 224 * 224 * 3),
  REPLAYED_COPY_BYTES: String(copyBytes),
};

const [shards, clips, linkMegabits] = [16, 512, 10_000];
/** Each case's slowdown, and its numbers of hosts. */
const cases = { 'full-speed': [1, [1, 2]], slowed: [8, [1, 2, 4]] } as const;

export function benchCompiledHosts(options: BenchmarkOptions, print: Print) {
  return inFolder(async (cwd) => {
    const { env: driver } = await nullGpu(cwd);
    await thawOutput(['certs', 'certs'], { cwd });
    await writeJob(cwd);
    const planned = await plannedSteps({ cwd, env: driver });
    for (const [, [slowdown, counts]] of namedCases(cases, options.cases)) {
      const env = { ...driver, ...timedA100(slowdown), ...replayedDecoding };
      for (const hosts of options.members ?? counts) {
        const placement = { gpus: hosts, megabits: hosts > 1 ? linkMegabits / slowdown : undefined, stage: 1 };
        const times = await timedEpochs(placement, Math.ceil((options.epochs ?? 3) / slowdown), { cwd, env });
        const result = { hosts, slowdown, ...times, plannedSeconds: slowdown * Number(planned.get(hosts)) };
        print(JSON.stringify(result));
        await saveResult<CompiledHostsResult>('compiled-hosts', result, ['hosts', 'slowdown']);
      }
    }
    return readResults<CompiledHostsResult>('compiled-hosts');
  }, options.folder);
}

/** The step times of `thaw plan` at full speed, by the number of hosts. */
async function plannedSteps(where: ThawOptions): Promise<Map<number, number | undefined>> {
  const plan = await thawOutput(['plan', 'job.yaml', '--json', '--link-speed', `${linkMegabits}Mbit`], where);
  const { estimates } = (JSON.parse(plan) as { gpuScaling: GpuScaling }).gpuScaling;
  const onHosts = estimates.filter(({ placement }) => placement === 'nodes');
  return new Map(onHosts.map(({ gpus, configured }) => [gpus, configured.stages[1]?.stepSeconds]));
}

function writeJob(cwd: string) {
  const workload = largeVideoWorkload();
  return writeWorkload(cwd, {
    ...workload,
    // The guide's job holds out 4% of its clips for each of the other splits.
    data: { fields: { source: 'file:clips.csv', shards }, write: () => writeVideos(cwd, clips, 0.04) },
    // The run is stopped once it has been measured.
    train: { ...workload.train, schedule: { preset: 'lp-lora', epochs: 200, headSamples: 64 } },
    trainers: { compile: true },
  });
}
