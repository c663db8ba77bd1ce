// A job on the benchmark images, with its initial weights in a file for the baseline.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { stringify } from 'yaml';

/** Models that both sides implement; `blocks` are those of bench/images/models.py. */
export const networks = {
  vgg16: { source: 'builtin:vgg16', weights: { source: 'example:vgg16-imagenet' } },
  mobilenetV2: { source: 'example:nsfwjs-mobilenet-v2' },
} as const;
export type NetworkName = keyof typeof networks;

export interface BenchStage {
  readonly name: string;
  /** Name prefixes of the blocks that are trained with the head. */
  readonly blocks: readonly string[];
  readonly epochs: number;
  readonly learningRate: number;
}

export interface BenchJob {
  readonly network: NetworkName;
  /** Height and width. */
  readonly size: number;
  readonly stages: readonly BenchStage[];
  readonly shards: number;
  readonly microBatch: number;
}

/** Writes the job and its initial weights next to the image splits. */
export async function writeBenchJob(folder: string, job: BenchJob): Promise<PreparedJob> {
  const jobText = stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'bench' },
    spec: {
      task: 'imageClassification',
      model: { ...networks[job.network], input: { size: job.size } },
      data: {
        source: 'file:.',
        split: { folders: { train: 'file:train', validation: 'file:validation', test: 'file:test' } },
        shards: job.shards,
      },
      train: {
        seed: 7,
        microBatch: job.microBatch,
        optimizer: { adam: { learningRate: 1e-3 } },
        schedule: { stages: job.stages.map(stageOf) },
      },
      trainers: { replicas: 2, min: 1, max: 2 },
      output: { weights: 'last' },
    },
  });
  await writeFile(path.join(folder, 'job.yaml'), jobText);
  const cache = cacheDirectory(process.env);
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
  await writeFile(weightsFile(folder), writeSafetensors(prepared.weights));
  return prepared;
}

export function weightsFile(folder: string): string {
  return path.join(folder, 'start.safetensors');
}

function stageOf({ name, blocks, epochs, learningRate }: BenchStage): object {
  const trainable = ['head/**', ...blocks.map((block) => `backbone/${block}*`)];
  return { name, trainable, epochs, learningRate, optimizerState: 'reset' };
}
