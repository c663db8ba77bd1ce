// A small staged video job in a bucket. Every epoch of its second stage decodes fresh views, and reads the validation
// set's features from a feature bucket.

import path from 'node:path';
import { type Setup, streamedFeatures } from '../../../bench/large-video/scenarios.ts';
import { writeClipModel } from '../../support/fixtures/clip-models.ts';

export async function bucketJob(folder: string, clips: number) {
  await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
  const model = {
    source: `file:${folder}/model`,
    input: { frames: 4, size: 24, sampling: 'uniform', segments: 1 },
    head: [{ attentivePooling: {} }],
  };
  const setup: Setup = { folder, model, clips, classes: 4, clipBytes: 1e5, latencyMilliseconds: 0 };
  const fields = {
    data: { source: 's3://data/clips', shards: 4, split: { train: 0.6, validation: 0.3, test: 0.1 } },
    bucket: { retrySeconds: 5 },
    train: { microBatch: 2, localSteps: 2, schedule: { preset: 'lp-lora', epochs: 3 } },
    output: { weights: 'last' },
  };
  return { setup, fields, trainers: streamedFeatures };
}
