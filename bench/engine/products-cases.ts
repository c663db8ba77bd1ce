// The jobs of the `products` benchmark.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { writeImages } from '../images/synthetic-images.ts';

export interface ProductsCase {
  readonly network: string;
  /** Model name on the Hugging Face Hub. */
  readonly model: string;
  readonly kind: 'images' | 'clips' | 'texts' | 'language';
  /** Image size, or sequence length for text. */
  readonly size: number;
  /** Global batch size across both trainers. */
  readonly batch: number;
}

export const productsCases: readonly ProductsCase[] = [
  { network: 'mobilenetV2', model: 'timm/mobilenetv2_100.ra_in1k', kind: 'images', size: 96, batch: 128 },
  { network: 'resnet50', model: 'timm/resnet50.a1_in1k', kind: 'images', size: 224, batch: 32 },
  { network: 'vjepa2', model: 'facebook/vjepa2-vitl-fpc64-256', kind: 'clips', size: 112, batch: 4 },
  { network: 'distilbert', model: 'distilbert/distilbert-base-uncased', kind: 'texts', size: 64, batch: 16 },
  { network: 'distilgpt2', model: 'distilbert/distilgpt2', kind: 'language', size: 64, batch: 4 },
];

const sentence = 'The licensee may copy and distribute the work in any medium, provided that this notice is kept.';

interface Data {
  readonly task: string;
  readonly input: object;
  readonly source: string;
}

/** Writes job.yaml, which trains for one epoch, and its data. */
export async function writeProductsJob(folder: string, one: ProductsCase): Promise<void> {
  const { task, input, source } = await dataOf(folder, one);
  const stage = { name: 'top', trainable: [one.kind === 'language' ? 'last(1)' : 'head/**'], epochs: 1 };
  const job = {
    task,
    model: { source: `hf:${one.model}`, input },
    data: { source, shards: 2 },
    train: { microBatch: one.batch / 2, schedule: { stages: [stage] } },
  };
  await writeFile(path.join(folder, 'job.yaml'), JSON.stringify(job));
}

async function dataOf(folder: string, { kind, size, batch, model }: ProductsCase): Promise<Data> {
  if (kind === 'clips') return someClips(folder, { size, model });
  if (kind === 'images') {
    if (size < 100) return { task: 'imageClassification', input: { size }, source: 'example:mnist-digits' };
    await writeImages(path.join(folder, 'images'), 2 * batch);
    return { task: 'imageClassification', input: { size }, source: 'file:images' };
  }
  const rows = Array.from({ length: 10 * batch }, (_, i) => ({
    text: `${i}. ${sentence} ${sentence} ${sentence}`,
    ...(kind === 'texts' && { label: i % 2 ? 'odd' : 'even' }),
  }));
  await writeFile(path.join(folder, 'texts.jsonl'), rows.map((row) => `${JSON.stringify(row)}\n`).join(''));
  const task = kind === 'texts' ? 'textClassification' : 'languageModeling';
  return { task, input: { tokens: size }, source: 'file:texts.jsonl' };
}

/** Twelve clips of the example, as each takes seconds. */
async function someClips(folder: string, { size, model }: Pick<ProductsCase, 'size' | 'model'>): Promise<Data> {
  const data = { task: 'videoClassification', input: { size, frames: 8, framesPerSecond: 7.5 } };
  const root = await exampleRoot({ ...data, source: 'example:camera-moves' }, model);
  const lines = (await readFile(path.join(root, 'clips.csv'), 'utf8')).split('\n').slice(1, 13);
  const samples = lines.map((line) => path.join(root, line.split(',')[0] ?? ''));
  const rows = samples.map(
    (file, i) => `${file},${i % 2 ? 'odd' : 'even'},${i < 8 ? 'train' : i < 10 ? 'validation' : 'test'}\n`,
  );
  await writeFile(path.join(folder, 'clips.csv'), `path,label,split\n${rows.join('')}`);
  return { ...data, source: 'file:clips.csv' };
}

async function exampleRoot({ task, input, source }: Data, model: string): Promise<string> {
  const jobText = JSON.stringify({ task, model: { source: `hf:${model}`, input }, data: source });
  const places = { fileName: 'job.yaml', baseDir: '.', cacheDirectory: cacheDirectory(process.env) };
  return (await prepareJob({ jobText, ...places })).dataRoot;
}
