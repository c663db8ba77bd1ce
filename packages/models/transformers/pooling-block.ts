// Stores a mean-pooled text classifier so that transformers' own classes load it. They classify the first token, so the
// export appends an encoder block that writes the mean there: zero queries attend to all tokens equally, and the block's
// MLP is zero. The pooler operates in the linear range of its activation. Loading the model in Thaw reverses this.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { z } from 'zod';
import type { Tensors, TextFacts } from './family.ts';
import { filled } from './layouts.ts';
import { originName } from './tensor-names.ts';

/** Weight of the block's residual connection relative to the mean. A smaller one could overflow in float16. */
export const residualShare = 2 ** -8;

/** The field of config.json that marks the last block as pooling. It holds the classifier's original bias. */
const marker = 'thaw_mean_pooling';
const markedConfig = z.looseObject({ [marker]: z.object({ bias: z.array(z.number()) }) });

export function hasMeanPooling({ layers }: Graph): boolean {
  return layers.some(({ kind }) => kind === 'MeanTokens');
}

export function configWithPooling(config: object, bias: Tensor): Readonly<Record<string, unknown>> {
  return { ...withBlocksAdded(config, 1), [marker]: { bias: [...bias.data] } };
}

/** Returns the config of the encoder alone, and the classifier's bias if there was a pooling block. */
export function configWithoutPooling(config: object): { readonly config: object; readonly bias?: readonly number[] } {
  const { data } = markedConfig.safeParse(config);
  if (!data) return { config };
  const { [marker]: pooling, ...rest } = data;
  return { config: withBlocksAdded(rest, -1), bias: pooling.bias };
}

function withBlocksAdded(config: object, added: number): object {
  const counts = Object.entries(config).filter(([key]) => key === 'n_layers' || key === 'num_hidden_layers');
  return { ...config, ...Object.fromEntries(counts.map(([key, count]) => [key, count + added])) };
}

/** The pooler computes scale * x + shift. The scale is a power of two, so dividing by it is exact. */
function linearRange({ family, width }: TextFacts): { readonly scale: number; readonly shift: number } {
  // No element of a layer-normalized vector exceeds the square root of its width.
  return family.pooling === 'relu' ? { scale: 1, shift: Math.ceil(Math.sqrt(width)) } : { scale: 2 ** -11, shift: 0 };
}

const nameOf = (facts: TextFacts, weight: string): string => originName(facts, `backbone/${weight}`) as string;

/** Adds the block and the pooler to a model's tensors, and adjusts its classifier to them. */
export function addPoolingBlock(tensors: Tensors, facts: TextFacts): void {
  const { width, inner, blocks } = facts;
  const { scale, shift } = linearRange(facts);
  const set = (layer: string, weight: Tensor, bias = filled(weight.shape.slice(0, 1), 0)): void => {
    tensors.set(nameOf(facts, `${layer}/kernel`), weight).set(nameOf(facts, `${layer}/bias`), bias);
  };
  const block = {
    query: diagonal(width, 0),
    key: diagonal(width, 0),
    value: diagonal(width, 1),
    output: diagonal(width, 1 / residualShare),
    norm1: filled([width], 1),
    mlp1: filled([inner, width], 0),
    mlp2: filled([width, inner], 0),
    norm2: filled([width], 1),
  };
  for (const [layer, weight] of Object.entries(block)) set(`block_${blocks}_${layer}`, weight);
  set('pooler', diagonal(width, scale), filled([width], shift));
  const kernel = scaled(tensors.get(nameOf(facts, 'predictions/kernel')) as Tensor, 1 / scale);
  const bias = tensors.get(nameOf(facts, 'predictions/bias')) as Tensor;
  const data = bias.data.map((value, row) =>
    kernel.data.subarray(row * width, (row + 1) * width).reduce((sum, weight) => sum - shift * weight, value),
  );
  set('predictions', kernel, { shape: bias.shape, data });
}

/** Restores the classifier exactly. Throws ModelInvalid if another program has trained the pooling since the export. */
export function restoreClassifier(tensors: Tensors, facts: TextFacts, what: string): void {
  const { scale } = linearRange(facts);
  const [pooler, kernel] = ['pooler', 'predictions'].map((layer) => tensors.get(nameOf(facts, `${layer}/kernel`)));
  const expected = diagonal(facts.width, scale).data;
  if (!kernel || !pooler?.data.every((value, i) => value === expected[i])) {
    const found = `config.json has ${marker}, but the pooler differs from the exported one`;
    throw new ThawError('ModelInvalid', `${what}: ${found}; remove that field if the model was trained further`);
  }
  const bias = Float32Array.from(facts.meanPoolingBias ?? []);
  tensors.set(nameOf(facts, 'predictions/kernel'), scaled(kernel, scale));
  tensors.set(nameOf(facts, 'predictions/bias'), { shape: [bias.length], data: bias });
}

function diagonal(size: number, value: number): Tensor {
  const matrix = filled([size, size], 0);
  for (let i = 0; i < size; i++) matrix.data[i * (size + 1)] = value;
  return matrix;
}

function scaled({ shape, data }: Tensor, factor: number): Tensor {
  return { shape, data: data.map((value) => value * factor) };
}
