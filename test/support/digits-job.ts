// The digits job on a pretrained MobileNetV2 from an installed package, prepared as the coordinator does. Numerical
// tests train this real model.

import os from 'node:os';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { openImageReader } from '@thaw/tasks/modalities/images/open-reader.ts';
import { createRowSource, type RowSource } from '@thaw/training/data/row-source.ts';
import { imageSettingsOf } from './fixtures/image-settings.ts';

export interface DigitsJobOptions {
  readonly microBatch?: number;
  readonly shards?: number;
}

/** Stage 0 trains the head, stage 1 the last two blocks as well. */
export function digitsJob({ microBatch = 16, shards = 2 }: DigitsJobOptions = {}): Promise<PreparedJob> {
  const jobText = `
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: digits}
spec:
  task: imageClassification
  model:
    source: example:nsfwjs-mobilenet-v2
    input: {size: 96}
    head: [{globalAveragePooling: {}}, {dropout: {rate: 0.2}}]
  data: {source: example:mnist-digits, shards: ${shards}}
  train:
    microBatch: ${microBatch}
    optimizer: {sgd: {learningRate: 0.01}}
    schedule:
      stages:
        - {name: head, trainable: [head/**], epochs: 1}
        - {name: blocks, trainable: [head/**, last(2)], epochs: 1}
  trainers: {replicas: 1, max: ${shards}}
`;
  return prepareJob({
    jobText,
    fileName: 'digits.yaml',
    baseDir: os.tmpdir(),
    cacheDirectory: cacheDirectory(process.env),
  });
}

export function pixelsOf({ job, manifest, dataRoot }: PreparedJob): RowSource {
  return createRowSource({
    manifest,
    root: dataRoot,
    reader: openImageReader({ settings: imageSettingsOf(job), augment: [] }),
    seed: job.train.seed,
    blockSize,
    onBad(samples) {
      throw new Error(samples.map(({ id, reason }) => `${id}: ${reason}`).join('\n'));
    },
  });
}
