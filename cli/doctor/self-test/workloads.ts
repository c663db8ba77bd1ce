// The jobs of the GPU self-test: a CNN and a BERT with seeded random weights, on synthetic data. Both are shallow and
// take a few SGD steps on learnable classes, because depth, Adam and random labels all amplify rounding errors.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { layerBuilder } from '@thaw/models/builtin/layer-builder.ts';
import { weightsFileName, writeLayersModel } from '@thaw/models/keras/write-layers-model.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { originTensors } from '@thaw/models/transformers/write-weights.ts';

export interface Workload {
  readonly name: string;
  /** Writes job.yaml, the model and the dataset into a folder. */
  write(folder: string): Promise<void>;
}

/** Seeds the backbone and the job's new head alike, so that all initial weights follow from the trained model's graph. */
export const seed = 1;
/** The class of each sample. The training split has 32 samples, so an epoch is one step. */
const labels = Array.from({ length: 40 }, (_, index) => index % 2);

/** Covers convolutions, depthwise convolutions, pooling and batch normalization, on images of `size` x `size` pixels. */
export function cnn(size = 96): Workload {
  return {
    name: 'CNN',
    async write(folder) {
      const graph = cnnGraph(size);
      const { modelJson, weightPieces } = writeLayersModel(graph, initialWeights(graph.layers, seed), {});
      const images = labels.map(async (label, index) => [
        `data/${label}/${index}.png`,
        await image(size, label, index),
      ]);
      const model = { source: 'file:model/model.json', input: { size, preset: 'tf' } };
      await writeFiles(folder, {
        'job.yaml': jobText({ task: 'imageClassification', model, data: 'file:data', batchNorm: 'train' }),
        'model/model.json': JSON.stringify(modelJson),
        [`model/${weightsFileName}`]: weightPieces,
        ...Object.fromEntries(await Promise.all(images)),
      });
    },
  };
}

function cnnGraph(size: number): Graph {
  const net = layerBuilder({ height: size, width: size });
  // With Glorot initialization, the frozen features would be too small to affect the loss.
  const normal = { class_name: 'TruncatedNormal', config: { stddev: 0.25 } };
  const window = { kernel_size: [3, 3], padding: 'same', kernel_initializer: normal, depthwise_initializer: normal };
  const layers = [
    ['Conv2D', { ...window, filters: 32, strides: [2, 2], activation: 'relu' }],
    ['Conv2D', { ...window, filters: 64, use_bias: false }],
    ['BatchNormalization', {}],
    ['ReLU', {}],
    ['MaxPooling2D', { pool_size: [3, 3], strides: [2, 2], padding: 'same' }],
    ['DepthwiseConv2D', { ...window, use_bias: false }],
    ['BatchNormalization', {}],
    ['Activation', { activation: 'silu' }],
    ['AveragePooling2D', { pool_size: [2, 2] }],
    ['Conv2D', { kernel_size: [1, 1], filters: 128, activation: 'silu' }],
  ] as const;
  return net.graph(layers.reduce((input, [kind, settings]) => net.add(kind, input, settings), net.input));
}

/** A PNG of noise in which the class decides the brightest channel. */
async function image(size: number, label: number, index: number): Promise<Uint8Array> {
  const { default: sharp } = await import('sharp'); // native, and `thaw doctor` has to start without it
  const random = keyedStream(seed, 'initialise', 'image', index);
  const pixels = Uint8Array.from({ length: size * size * 3 }, (_, i) => random.below(i % 3 === label ? 256 : 128));
  const raw = { width: size, height: size, channels: 3 } as const;
  return sharp(pixels, { raw }).png().toBuffer();
}

const words = Array.from({ length: 60 }, (_, index) => `word${index}`);
const tokens = 64;

/** Covers embeddings, masked attention, layer normalization and dense layers, with a hidden size of `width`. */
export function transformer(width = 256): Workload {
  const vocabulary = ['[PAD]', '[UNK]', '[CLS]', '[SEP]', ...words];
  const config = {
    model_type: 'bert',
    num_hidden_layers: 2,
    num_attention_heads: 4,
    hidden_size: width,
    intermediate_size: 4 * width,
    vocab_size: vocabulary.length,
    max_position_embeddings: tokens,
  };
  return {
    name: 'Transformer',
    async write(folder) {
      const facts = transformerFacts(config, 'config.json') as TextFacts;
      const graph = textGraph(facts, { sequenceLength: tokens, isPooled: true });
      const model = { source: 'file:model', input: { tokens } };
      await writeFiles(folder, {
        'job.yaml': jobText({ task: 'textClassification', model, data: 'file:data.csv', batchNorm: 'frozen' }),
        'model/config.json': JSON.stringify(config),
        'model/model.safetensors': writeSafetensors(originTensors(graph, initialWeights(graph.layers, seed), facts)),
        'model/vocab.txt': vocabulary.join('\n'),
        'model/tokenizer_config.json': '{}',
        'data.csv': ['text,label', ...labels.map((label, index) => `${sentence(label, index)},${label}`)].join('\n'),
      });
    },
  };
}

/** Random words from the class's half of the vocabulary. Lengths vary, so that batches contain padding. */
function sentence(label: number, index: number): string {
  const random = keyedStream(seed, 'initialise', 'sentence', index);
  return Array.from({ length: 20 + index }, () => words[2 * random.below(words.length / 2) + label]).join(' ');
}

interface JobParts {
  readonly task: string;
  readonly model: object;
  readonly data: string;
  readonly batchNorm: 'train' | 'frozen';
}

/** At a learning rate of 0.01 the transformer's loss oscillates, and rounding errors grow with every step. */
function jobText({ task, model, data, batchNorm }: JobParts): string {
  const stages = [
    { name: 'frozen', trainable: ['head/**'], epochs: 2, microBatch: 8, localSteps: 2 },
    { name: 'all-layers', trainable: ['head/**', 'backbone/**'], epochs: 4, batchNorm },
  ];
  return JSON.stringify({
    task,
    model,
    data: { source: data, shards: 2 },
    train: { seed, microBatch: 16, optimizer: { sgd: { learningRate: 0.003 } }, schedule: { stages } },
    trainers: { engine: 'tensorflow' },
    output: { formats: ['safetensors'], weights: 'last' },
  });
}

async function writeFiles(folder: string, files: Record<string, Parameters<typeof writeFile>[1]>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    const file = path.join(folder, name);
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, content);
  }
}
