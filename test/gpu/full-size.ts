// Workloads with real pretrained models at realistic sizes. The samples are synthetic, since the null driver computes
// nothing. Each has 8 shards, and texts have 128 tokens.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import type { Fields } from '../support/fixtures/tiny-job.ts';
import { taskWorkload, type Workload } from './workloads.ts';

/** Steps of each workload. One epoch covers them at a batch of 128 images or texts, or 16 conversations. */
const fullSizeSteps = 6;

const pretrained = (name: string, fields: Fields = {}) => ({
  fields: { source: `hf:${name}`, ...fields },
  write: async () => {},
});
const sharded = { shards: 8, split: { train: 0.96, validation: 0.03, test: 0.01 } };
const words = 'bird river stone green walks quickly under seven old houses before winter'.split(' ');
export const syntheticText = (seed: number, length: number): string =>
  `${seed} ${Array.from({ length }, (_, i) => words[(seed * 7 + i * i) % words.length]).join(' ')}`;

function jsonLines(count: number, row: (index: number) => object): Workload['data'] {
  const lines = Array.from({ length: count }, (_, index) => JSON.stringify(row(index)));
  return {
    fields: { source: 'file:data.jsonl', ...sharded },
    write: (folder) => writeFile(path.join(folder, 'data.jsonl'), lines.join('\n')),
  };
}

const resnet = {
  task: 'imageClassification',
  model: pretrained('timm/resnet50.a1_in1k', { input: { size: 224 } }),
  data: {
    fields: { source: 'file:images', ...sharded },
    write: (folder) => writeImages(path.join(folder, 'images'), { perClass: 280 }),
  },
} satisfies Workload;
const distilbert = {
  task: 'textClassification',
  model: pretrained('distilbert/distilbert-base-uncased', { input: { tokens: 128 }, dropout: { source: {} } }),
  data: jsonLines(840, (index) => ({ text: syntheticText(index, 130), label: `class-${index % 2}` })),
} satisfies Workload;
const vjepa = { ...taskWorkload('videoClassification'), model: pretrained('facebook/vjepa2-vitl-fpc64-256') };
const smollm = (fields: Fields): Workload => ({
  task: 'chat',
  model: pretrained('HuggingFaceTB/SmolLM2-135M-Instruct', { input: { tokens: 128 }, ...fields }),
  data: jsonLines(106, (index) => ({
    messages: [
      { role: 'user', content: syntheticText(index, 50) },
      { role: 'assistant', content: syntheticText(index + 1, 30) },
    ],
  })),
});

const training = (
  workload: Workload,
  trainable: readonly string[],
  microBatch: number,
  fields: Fields = {},
): Workload => ({
  ...workload,
  stages: [{ name: 'only', trainable, microBatch, steps: fullSizeSteps, ...fields }],
});

export const fullSizeWorkloads = {
  'ResNet-50, frozen': training(resnet, ['head/**'], 16),
  'ResNet-50, all layers': training(resnet, ['**'], 16, { batchNorm: 'train' }),
  'ResNet-50, all layers, frozen statistics': training(resnet, ['**'], 32),
  'DistilBERT, last two blocks': training(distilbert, ['head/**', 'last(2)'], 32),
  'DistilBERT, all layers': training(distilbert, ['**'], 16),
  'V-JEPA 2, frozen': training(vjepa, ['head/**'], 8),
  'V-JEPA 2, last two blocks': training(vjepa, ['head/**', 'last(2)'], 8),
  'SmolLM2-135M, adapters': training(smollm({ adapters: { rank: 8 } }), ['adapters'], 2),
  'SmolLM2-135M, last four blocks': training(smollm({}), ['last(4)'], 8),
};

/** The model input, head and stages of the default job for 250,000 clips of ten seconds. */
export function largeVideoWorkload(model: Fields = {}): Workload {
  const fields = { input: { size: 224, frames: 8, segments: 3 }, head: [{ attentivePooling: {} }], ...model };
  return {
    ...vjepa,
    model: pretrained('facebook/vjepa2-vitl-fpc64-256', fields),
    train: { microBatch: 4, schedule: { preset: 'lp-lora', epochs: 1 } },
  };
}

export function withModel(workload: Workload, name: string): Workload {
  return { ...workload, model: pretrained(name) };
}
