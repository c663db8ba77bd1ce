// The compiled LoRA stage of the large video job on one simulated A100, and on two hosts with one shard each, TLS and
// 10 Gbit/s. That is the exchange's worst case: an all-reduce after every four micro-batches. Decoding is replayed.

import path from 'node:path';
import { largeVideoWorkload } from '../../test/gpu/full-size.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { writeWorkload } from '../../test/gpu/workloads.ts';
import { thawOutput } from '../../test/support/thaw-process.ts';
import { timedA100 } from '../gpus/jobs.ts';
import { type EpochTimes, timedEpochs } from '../gpus/timed-epochs.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { writeVideos } from '../video/synthetic-videos.ts';

export interface CompiledHostsResult extends EpochTimes {
  readonly hosts: number;
  /** Divides the rates of the GPUs and the links, so that one core stands in for this many. */
  readonly slowdown: number;
}

/** The copy of a clip of three segments at 224 pixels. */
export const copyBytes = 315_392;

/** A trainer's environment for clips of three segments at 224 pixels. */
export const replayedDecoding = {
  NODE_OPTIONS: `--require ${JSON.stringify(path.join(import.meta.dirname, 'replay-decoding.cjs'))}`,
  REPLAYED_ROW_BYTES: String(3 * 8 * 224 * 224 * 3),
  REPLAYED_COPY_BYTES: String(copyBytes),
};

export function benchCompiledHosts({ epochs = 3, members = [1, 2], folder }: BenchmarkOptions, print: Print) {
  return inFolder(async (cwd) => {
    const { env: driver } = await nullGpu(cwd);
    await thawOutput(['certs', 'certs'], { cwd });
    await writeJob(cwd);
    const results: CompiledHostsResult[] = [];
    for (const slowdown of [1, 8]) {
      const env = { ...driver, ...timedA100(slowdown), ...replayedDecoding };
      for (const hosts of members) {
        const placement = { gpus: hosts, megabits: hosts > 1 ? 10_000 / slowdown : undefined, stage: 1 };
        const times = await timedEpochs(placement, Math.ceil(epochs / slowdown), { cwd, env });
        results.push({ hosts, slowdown, ...times });
        print(JSON.stringify(results.at(-1)));
      }
    }
    return results;
  }, folder);
}

function writeJob(cwd: string) {
  const workload = largeVideoWorkload();
  return writeWorkload(cwd, {
    ...workload,
    data: { fields: { source: 'file:clips.csv', shards: 2 }, write: () => writeVideos(cwd, 192) },
    // The run is stopped once it has been measured.
    train: { ...workload.train, schedule: { preset: 'lp-lora', epochs: 200 } },
    trainers: { compile: true },
  });
}
