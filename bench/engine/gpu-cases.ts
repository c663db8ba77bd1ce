// The jobs of the GPU benchmark, and the units of work that are measured in each.

import { fullSizeSteps, fullSizeWorkloads } from '../../test/gpu/full-size.ts';
import type { Call } from '../../test/gpu/null-gpu.ts';
import { type Cost, steadyBlocks, steadySteps, steadyTokens } from '../../test/gpu/steady-state.ts';
import type { Workload } from '../../test/gpu/workloads.ts';
import { writeVideos } from '../video/synthetic-videos.ts';

export interface GpuCase {
  readonly workload: Workload;
  /** Epochs of the workload, if it has more than one. */
  readonly epochs?: number;
  /** Whether the driver runs in timing mode, in which a simulated GPU of 1 TFLOPS paces the data loader. */
  readonly isTimed?: boolean;
  readonly units: readonly Unit[];
}

interface Unit {
  readonly name: string;
  /** The samples of all trainers: pixels as bytes, or token IDs and features as 32-bit values. */
  readonly inputBytes: number;
  /** Only a step depends on the number of trainers. */
  readonly isStep: boolean;
  costs(calls: readonly Call[], trainers: number): Cost[];
}

export const shards = 8;
const imageBytes = 224 * 224 * 3;
/** The default sampling takes three segments from a video of ten seconds. */
const clipBytes = 3 * 8 * 112 * 112 * 3;
const textBytes = 128 * 4;
const featureBytes = 2048 * 4;
const smollmVocabulary = 49_152;
const headEpochs = 4;
const trainingClips = 160;
/** The frozen pass is measured in the last blocks, which excludes those of the determinism check. */
const blocks = 20;

const step = (name: string, inputBytes: number, isCheap = false): Unit => ({
  name,
  inputBytes,
  isStep: true,
  costs: (calls, trainers) => steadySteps(calls, { shards: shards / trainers, steps: fullSizeSteps, isCheap }),
});
const block = (name: string, inputBytes: number): Unit => ({
  name,
  inputBytes,
  isStep: false,
  costs: (calls) => steadyBlocks(calls).slice(-blocks),
});
const token: Unit = {
  name: 'SmolLM2-135M, one generated token',
  inputBytes: 4,
  isStep: false,
  costs: (calls) => steadyTokens(calls, smollmVocabulary),
};

const distilbert = fullSizeWorkloads['DistilBERT, all layers'];
const head = (microBatch: number, epochs: number) => [{ name: 'head', trainable: ['head/**'], microBatch, epochs }];

export const gpuCases = {
  resnet50: {
    workload: fullSizeWorkloads['ResNet-50, all layers'],
    units: [step('ResNet-50, all layers, batch 128', 128 * imageBytes)],
  },
  distilbert: {
    workload: {
      ...distilbert,
      model: { ...distilbert.model, fields: { ...distilbert.model.fields, dropout: undefined } },
      train: { optimizer: { adamw: { learningRate: 1e-4 } } },
    },
    units: [step('DistilBERT, all layers, batch 128', 128 * textBytes)],
  },
  smollm2: {
    workload: fullSizeWorkloads['SmolLM2-135M, adapters'],
    units: [step('SmolLM2-135M, adapters, batch 16', 16 * textBytes), token],
  },
  'frozen-resnet50': {
    workload: { ...fullSizeWorkloads['ResNet-50, frozen'], stages: head(16, headEpochs) },
    epochs: headEpochs,
    units: [
      step('head on cached features, batch 128', 128 * featureBytes, true),
      block('ResNet-50 frozen, 32 images', 32 * imageBytes),
    ],
  },
  vjepa2: {
    workload: {
      ...fullSizeWorkloads['V-JEPA 2, frozen'],
      data: { fields: { source: 'file:clips.csv', shards }, write: (folder) => writeVideos(folder, trainingClips) },
      stages: head(8, 1),
    },
    isTimed: true,
    units: [block('V-JEPA 2 frozen, 4 clips', 4 * clipBytes)],
  },
} satisfies Record<string, GpuCase>;
