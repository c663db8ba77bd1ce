// Tiny jobs for every task and every model family. Most train a head on frozen features and then all layers, so that
// both the inference graph and the backward pass of each layer run.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TaskName } from '@thaw/common/task-names.ts';
import { architectures } from '@thaw/models/builtin/architectures.ts';
import { writeClipModel, writeImageModel } from '../support/fixtures/clip-models.ts';
import { writeDiscs } from '../support/fixtures/discs.ts';
import { writeFlashClips } from '../support/fixtures/flash-clips.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { writeSpots } from '../support/fixtures/spots.ts';
import { ofTimm, syntheticFamilies, writeSyntheticModel } from '../support/fixtures/synthetic-family.ts';
import { writeTinyDetr } from '../support/fixtures/tiny-detr.ts';
import { tinyDecoder, tinyGemma, writeTinyDecoder } from '../support/fixtures/tiny-gemma.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import type { Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { writeTinyEncoder } from '../support/fixtures/tiny-pairs.ts';
import { writeShapes } from '../support/fixtures/tiny-shapes.ts';
import {
  writeTinyChat,
  writeTinyEntities,
  writeTinyQuestions,
  writeTinyTexts,
} from '../support/fixtures/tiny-texts.ts';

/** The `model` or `data` of a job, and a function that writes its files into the job's folder. */
interface Part {
  readonly fields: Fields;
  write(folder: string): Promise<unknown>;
}

export interface Workload {
  readonly task: TaskName;
  readonly model: Part;
  readonly data: Part;
  readonly stages?: readonly Fields[];
  /** Further fields of `train`. */
  readonly train?: Fields;
  /** Further fields of `trainers`. */
  readonly trainers?: Fields;
}

/** Writes the workload's files and `job.yaml`, a job for one trainer on a GPU. */
export async function writeWorkload(
  folder: string,
  { task, model, data, train, trainers, stages = [head, all] }: Workload,
): Promise<void> {
  await data.write(folder);
  await model.write(folder);
  const job = {
    task,
    model: model.fields,
    data: { shards: 2, ...data.fields },
    train: { microBatch: 2, schedule: { stages }, ...train },
    trainers: { gpus: 1, replicas: 1, ...trainers },
    snapshot: { everySeconds: 86_400 },
    output: { formats: ['safetensors'] },
  };
  await writeFile(path.join(folder, 'job.yaml'), JSON.stringify(job));
}

const head = { name: 'head', trainable: ['head/**'], steps: 2 };
const lastBlock = { name: 'last', trainable: ['last(1)'], steps: 2 };
const all = { name: 'all', trainable: ['**'], steps: 2 };

const part = (name: string, write: Part['write'], fields: Fields = {}): Part => ({
  fields: { source: `file:${name}`, ...fields },
  write,
});
const inFolder = (name: string, write: Part['write'], fields?: Fields): Part =>
  part(name, (folder) => write(path.join(folder, name)), fields);

/** A CSV file of 20 rows. */
function csv(header: string, row: (index: number, folder: string) => Promise<string> | string): Part {
  return part('data.csv', async (folder) => {
    const lines = [header];
    for (let index = 0; index < 20; index++) lines.push(await row(index, folder));
    await writeFile(path.join(folder, 'data.csv'), lines.join('\n'));
  });
}

const videos = (columns: string, cells: (index: number) => string): Part =>
  csv(`path,${columns}`, async (index, folder) => {
    const name = `${String.fromCharCode(97 + index)}.mp4`;
    await writeVideo(folder, { name, seconds: 2, filter: `drawbox=x=${index}:w=8:color=red` });
    return `${name},${cells(index)}`;
  });
const texts = (label: (index: number) => string): Part =>
  csv('text,label', (index) => `text number ${index},${label(index)}`);
const oneLabel = (index: number): string => (index % 2 ? 'a' : 'b');
const someLabels = (index: number): string => (index % 3 ? oneLabel(index) : 'a|b');

const images = inFolder('images', (folder) => writeImages(folder, { perClass: 10 }));
const shapes = part('shapes', (folder) => writeShapes(folder, 20));
const clips = videos('label', oneLabel);
const conversations = part('chat.jsonl', writeTinyChat);

const cnn = (input: Fields = {}): Part => inFolder('model', writeTinyModel, { input: { preset: 'unit', ...input } });
const clipInput = { frames: 4, framesPerSecond: 10 };
const shapeInput = { width: 64, height: 48 };
const tokens = { input: { tokens: 48 } };
const distilbert = part('bert', writeTinyTexts, { input: { tokens: 32 }, dropout: { source: {} } });

const taskParts: Readonly<Record<TaskName, Omit<Workload, 'task'>>> = {
  imageClassification: {
    model: cnn(),
    data: images,
    stages: [head, { ...lastBlock, batchNorm: 'adapt' }, { ...all, batchNorm: 'train' }],
  },
  imageTagging: { model: cnn(), data: part('spots.csv', (folder) => writeSpots(folder, { count: 30 })) },
  regression: { model: cnn(), data: part('discs.csv', (folder) => writeDiscs(folder, { count: 30 })) },
  semanticSegmentation: {
    model: inFolder('model', (folder) => writeSyntheticModel(folder, syntheticFamilies.RegNetY), {
      input: shapeInput,
      head: [{ featurePyramid: {} }],
    }),
    data: shapes,
    stages: [{ ...head, batchNorm: 'train' }, all],
  },
  objectDetection: { model: cnn(shapeInput), data: shapes },
  instanceSegmentation: { model: cnn(shapeInput), data: shapes },
  keypointDetection: { model: cnn(shapeInput), data: shapes },
  videoClassification: { model: cnn(clipInput), data: clips },
  videoTagging: { model: cnn(clipInput), data: videos('label', someLabels) },
  actionDetection: {
    model: cnn({ ...clipInput, windows: 8 }),
    data: videos('start,end,label', (index) => `0.4,1.6,${oneLabel(index)}`),
    stages: [head],
  },
  textClassification: { model: distilbert, data: texts(oneLabel) },
  textTagging: { model: distilbert, data: texts(someLabels) },
  textRegression: { model: distilbert, data: texts((index) => `${index}.5`) },
  tokenClassification: { model: distilbert, data: part('names.jsonl', writeTinyEntities) },
  questionAnswering: {
    model: part('asked', writeTinyQuestions, tokens),
    data: part('questions.jsonl', writeTinyQuestions),
  },
  languageModeling: {
    model: part('gpt', writeTinyTexts, { input: { tokens: 16 } }),
    data: part('texts', writeTinyTexts),
    stages: [lastBlock, all],
  },
  chat: {
    model: part('llama', writeTinyChat, { ...tokens, adapters: { rank: 2 } }),
    data: conversations,
    stages: [{ name: 'adapters', steps: 2 }],
  },
};

export const taskWorkload = (task: TaskName): Workload => ({ task, ...taskParts[task] });

const imageModel = (model: Part): Workload => ({ task: 'imageClassification', model, data: images });
const encoder = (type: Parameters<typeof writeTinyEncoder>[1]): Workload => ({
  ...taskWorkload('textClassification'),
  model: part(type, (folder) => writeTinyEncoder(folder, type), tokens),
});
const decoder = (config: Fields): Workload => ({
  task: 'chat',
  model: inFolder('model', (folder) => writeTinyDecoder(folder, { ...tinyDecoder, ...config }), tokens),
  data: conversations,
  stages: [lastBlock, all],
});
const longContext = { vocab_size: 262_144, num_attention_heads: 16, max_position_embeddings: 4096 };
/** The logits of two texts, and the attention scores of an evaluation block, have 2^31 elements. */
export const longContextWorkload: Workload = {
  task: 'languageModeling',
  model: inFolder(
    'model',
    (folder) => writeTinyDecoder(folder, { ...tinyGemma, ...longContext, num_hidden_layers: 2 }),
    {
      input: { tokens: 4096 },
    },
  ),
  data: csv('text', (index) => `user model ${'abcde'.repeat(900)} ${'A'.repeat(index)}`),
  stages: [lastBlock],
};
const videoModel = (name: Parameters<typeof writeClipModel>[1], input: Fields = {}): Workload => ({
  ...taskWorkload('videoClassification'),
  model: inFolder('model', (folder) => writeClipModel(folder, name), {
    input: { ...clipInput, frames: 6, size: 24, ...input },
  }),
});
const visionTransformer = (name: Parameters<typeof writeImageModel>[1]): Workload =>
  imageModel(inFolder('model', (folder) => writeImageModel(folder, name), { input: { preset: 'unit' } }));

/** Workloads by the `model_type` of transformers. */
export const transformerWorkloads = {
  llama: decoder({ model_type: 'llama' }),
  mistral: decoder({ model_type: 'mistral' }),
  qwen2: decoder({ model_type: 'qwen2' }),
  qwen3: decoder({ model_type: 'qwen3' }),
  gemma: decoder({ model_type: 'gemma' }),
  gemma2: decoder({ model_type: 'gemma2', sliding_window: 7, query_pre_attn_scalar: 16 }),
  gemma3_text: decoder(tinyGemma),
  gpt2: taskWorkload('languageModeling'),
  bert: encoder('bert'),
  distilbert: taskWorkload('textClassification'),
  roberta: encoder('roberta'),
  'xlm-roberta': encoder('xlm-roberta'),
  vit: visionTransformer('ViT'),
  dinov2: visionTransformer('DINOv2'),
  vjepa2: videoModel('V-JEPA 2'),
  videomae: videoModel('VideoMAE'),
  xclip: videoModel('X-CLIP', { segments: 2 }),
} satisfies Record<string, Workload>;

/** The default schedule of a large video job: the head search, the head, and LoRA with local steps. */
export const stagedVideoWorkload: Workload = {
  ...videoModel('V-JEPA 2'),
  data: part('flashes.csv', (folder) => writeFlashClips(folder), { split: { official: true } }),
  train: { schedule: { preset: 'lp-lora', epochs: 1 }, localSteps: 2 },
};

export const detrWorkload: Workload = {
  task: 'objectDetection',
  model: inFolder('model', writeTinyDetr, { input: { width: 96, height: 64 }, dropout: { source: {} } }),
  data: shapes,
  stages: [head, { name: 'decoder', trainable: ['head/**', 'block(decoder)'], steps: 2 }, all],
};

/** The config.json of at least one model of each image family of timm. */
export const imageConfigs = { ...syntheticFamilies, ResNet: ofTimm('resnet18'), VGG: ofTimm('vgg11', 224) };

export const imageWorkloads: Readonly<Record<string, Workload>> = Object.fromEntries([
  ...Object.entries(imageConfigs).map(([name, config]) => [
    name,
    imageModel(inFolder('model', (folder) => writeSyntheticModel(folder, config, name === 'VGG' ? 224 : undefined))),
  ]),
  ...Object.keys(architectures).map((name) => {
    const fields = { source: `builtin:${name}`, weights: { none: {} }, input: { size: 96 } };
    return [fields.source, imageModel({ fields, write: async () => {} })];
  }),
]);
