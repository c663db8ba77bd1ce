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
}

/** A trainer's environment for clips of three segments at 224 pixels. */
export const replayedDecoding = {
  NODE_OPTIONS: `--require ${JSON.stringify(path.join(import.meta.dirname, 'replay-decoding.cjs'))}`,
  REPLAYED_ROW_BYTES: String(3 * 8 * 224 * 224 * 3),
};

export function benchCompiledHosts({ epochs = 5, members = [1, 2], folder }: BenchmarkOptions, print: Print) {
  return inFolder(async (cwd) => {
    const workload = largeVideoWorkload();
    await writeWorkload(cwd, {
      ...workload,
      data: { fields: { source: 'file:clips.csv', shards: 2 }, write: () => writeVideos(cwd, 640) },
      // The run is stopped once it has been measured.
      train: { ...workload.train, schedule: { preset: 'lp-lora', epochs: 200 } },
      trainers: { compile: true },
    });
    const { env } = await nullGpu(cwd, { ...timedA100(), ...replayedDecoding });
    await thawOutput(['certs', 'certs'], { cwd, env });
    const results: CompiledHostsResult[] = [];
    for (const hosts of members) {
      const placement = { gpus: hosts, megabits: hosts > 1 ? 10_000 : undefined, stage: 1 };
      results.push({ hosts, ...(await timedEpochs(placement, epochs, { cwd, env })) });
      print(JSON.stringify(results.at(-1)));
    }
    return results;
  }, folder);
}
