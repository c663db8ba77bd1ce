// The job for fault injection. It runs in seconds, but has every kind of state that must be transferred: optimizer
// slots, EMA weights, batch norm statistics, a second stage, augmented views and mid-epoch checkpoints.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Fields, writeTinyJob } from '../../support/fixtures/tiny-job.ts';
import { type SimulatedBucket, startSimulatedBucket } from '../../support/s3/simulated-bucket.ts';

export const stepsPerEpoch = 9;
const perClass = 60;

export interface ChaosJob {
  /** The number of epochs in each of the two stages. */
  readonly epochs: number;
  readonly localSteps?: number;
}

/** The total number of steps. The job has no early stopping. */
export function stepsOf({ epochs }: ChaosJob): number {
  return 2 * epochs * stepsPerEpoch;
}

const changes = ({ epochs, localSteps = 1 }: ChaosJob): Fields => ({
  metadata: { name: 'chaos' },
  spec: {
    model: {
      head: [{ globalAveragePooling: {} }, { batchNormalization: { momentum: 0.9 } }, { dropout: { rate: 0.1 } }],
    },
    // The last weights are affected by every fault, whereas the best weights may predate some.
    output: { weights: 'last' },
    data: { augment: [{ flip: { axis: 'horizontal' } }], views: 2 },
    snapshot: { everySeconds: 0.5 },
    train: {
      microBatch: 2,
      localSteps,
      ema: { decay: 0.9 },
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs },
          {
            name: 'last-block',
            trainable: ['head/**', 'last(1)'],
            epochs,
            learningRate: 0.002,
            batchNorm: 'train',
          },
        ],
      },
    },
  },
});

export async function writeChaosJob(folder: string, job: ChaosJob): Promise<void> {
  await writeTinyJob(folder, { images: { perClass }, changes: changes(job) });
}

/** The overrides with which the job reads the bucket of serveImages(), and tolerates a denied prefix. */
export const fromBucket = ['data.source=s3://data/images', 'data.maxBadSamples=1'];

export async function serveImages(folder: string): Promise<SimulatedBucket> {
  const objects = new Map<string, Buffer>();
  for (const file of (await readdir(path.join(folder, 'images'), { recursive: true })).sort())
    if (file.endsWith('.png')) objects.set(`images/${file}`, await readFile(path.join(folder, 'images', file)));
  return startSimulatedBucket({ objects, clips: 0, classes: 1, videos: [], clipBytes: 1, latencyMilliseconds: 0 });
}
