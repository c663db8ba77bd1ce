// The jobs of the fixtures, and what a fixture records besides the release's own files. A job sets as little as a tiny
// model allows, so that it has the defaults of its release.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Report } from '@thaw/results/report.ts';
import { type SimulatedBucket, startSimulatedBucket } from '../support/s3/simulated-bucket.ts';

export interface RunKind {
  readonly spec: object;
  /** The command that applies the trained model, and its arguments after the model's folder. */
  readonly inference: readonly [command: string, ...inputs: string[]];
}

const images = { task: 'imageClassification', model: { source: 'file:cnn', input: { preset: 'unit' } } };
const imageJob = { ...images, data: { source: 'file:images' } };
const someImages = ['predict', 'images/circle/000.png', 'images/square/001.png', 'images/stripes/002.png'] as const;
const videoModel = { source: 'file:vjepa', input: { size: 24 } };
/** The clips are near-duplicates of each other. */
const videos = { source: 'file:videos', split: { official: true } };
const videoJob = { task: 'videoClassification', model: videoModel, data: videos };
/** The default rank exceeds the model's width. */
const loraModel = { ...videoModel, adapters: { rank: 4 } };
/** With the default metric, a head that makes no errors would have its LoRA stage rolled back. */
const loraJob = {
  ...videoJob,
  model: loraModel,
  train: { microBatch: 2, schedule: { preset: 'lp-lora', epochs: 6 } },
  output: { metric: 'loss' },
};
const someVideos = ['predict', 'videos/darker/0.mp4', 'videos/darker/1.mp4', 'videos/lighter/2.mp4'] as const;
const wasm = { trainers: { engine: 'wasm' } };

/** The result of a job must depend on its last stage, even if that does not improve the validation loss. */
const lastWeights = { output: { weights: 'last' } };

/** Each of these is recorded as a stopped run, and as the model that the release makes of it. */
export const runKinds: Readonly<Record<string, RunKind>> = {
  image: {
    spec: {
      ...imageJob,
      ...wasm,
      ...lastWeights,
      // The first releases have no default optimizer.
      train: { microBatch: 2, optimizer: { adam: { learningRate: 0.01 } }, schedule: { preset: 'lp-ft', epochs: 4 } },
    },
    inference: someImages,
  },
  retention: {
    spec: {
      ...imageJob,
      ...lastWeights,
      train: { microBatch: 2, schedule: { preset: 'lp-ft', epochs: 4 } },
      retention: { source: 'file:previous-images' },
    },
    inference: someImages,
  },
  'local-steps': {
    spec: {
      ...images,
      ...lastWeights,
      data: { source: 'file:images', shards: 4 },
      train: { microBatch: 2, localSteps: 3, schedule: { preset: 'lp-ft', epochs: 4 } },
    },
    inference: someImages,
  },
  text: {
    spec: {
      task: 'textClassification',
      model: { source: 'file:bert' },
      data: { source: 'file:texts', shards: 4 },
      train: { microBatch: 2, schedule: { preset: 'lp-ft', epochs: 4 } },
      ...wasm,
      ...lastWeights,
    },
    inference: ['predict', 'texts/calm/0.txt', 'texts/loud/1.txt'],
  },
  questions: {
    spec: {
      task: 'questionAnswering',
      model: { source: 'file:bert' },
      data: { source: 'file:questions.jsonl', shards: 4 },
      train: { optimizer: { adam: { learningRate: 0.01 } }, schedule: { preset: 'full', epochs: 6 } },
      ...lastWeights,
    },
    inference: ['predict', '--question', 'where?', '--context', 'ABC is in ab7.'],
  },
  video: {
    spec: { ...videoJob, ...lastWeights, train: { microBatch: 2, schedule: { preset: 'lp-ft', epochs: 4 } } },
    inference: someVideos,
  },
  'video-lora': { spec: loraJob, inference: someVideos },
  'video-shards': {
    spec: {
      ...loraJob,
      model: { ...loraModel, cut: 'block_1_add2', pooling: 'mean' },
      data: { ...videos, shards: 16 },
    },
    inference: someVideos,
  },
};

/** The contents of `recorded.json` for a kind of `runKinds`. */
export interface RecordedRun extends Pick<Report, 'dataDigest' | 'samples' | 'steps'> {
  /** The step of the stopped run's last checkpoint. */
  readonly step: number;
  readonly engineClass: Pick<Report['engineClass'], 'engine' | 'cpuFeatures'>;
  readonly testLoss: number;
  readonly inference: RunKind['inference'];
  /** The JSON lines of `inference`. */
  readonly predictions: readonly unknown[];
}

const recurring = {
  // The served model's test loss must not depend on the default label smoothing.
  train: { loss: { crossEntropy: {} }, schedule: { preset: 'linear-probe', epochs: 4 } },
  repeat: { schedule: '@daily' },
};

/** Each of these is recorded after its first run. */
export const recurringKinds: Readonly<Record<string, object>> = {
  'recurring-image': { ...imageJob, ...recurring },
  'recurring-video': { ...videoJob, ...recurring },
};

export const sweepSpec = {
  atOnce: 1,
  parameters: { 'train.optimizer.adam.learningRate': { values: [0.001, 0.03, 0.003] } },
  job: {
    ...imageJob,
    train: {
      microBatch: 2,
      optimizer: { adam: { learningRate: 0.01 } },
      schedule: { preset: 'linear-probe', epochs: 4 },
    },
  },
};

/** The `--set` values of `thaw embed` for the pretrained video model. */
export const embeddingKinds: Readonly<Record<string, readonly string[]>> = {
  embeddings: [],
  'embeddings-defaults-3': ['--set', 'defaults=3'],
};

export const embeddingFile = 'videos.npy';
/** This file is not among the embedded ones, so its search opens the model. */
export const nearestCommand = ['nearest', embeddingFile, 'videos/lighter/0.mp4', '--json'];

/** A journal's keys contain the absolute paths of local files, so only one of a bucket can continue in another folder. */
export const journalCommand = ['predict', 'out/trained', 's3://data/images', '--csv', 'predictions.csv'];

/** Serves the images of a project folder. */
export async function startImageBucket(project: string): Promise<SimulatedBucket> {
  const names = await readdir(path.join(project, 'images'), { recursive: true });
  const objects = new Map<string, Buffer>();
  for (const name of names.filter((one) => one.endsWith('.png')))
    objects.set(`images/${name}`, await readFile(path.join(project, 'images', name)));
  return startSimulatedBucket({ objects, clips: 0, classes: 1, videos: [], clipBytes: 0, latencyMilliseconds: 0 });
}
