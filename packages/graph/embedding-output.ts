// Selects the layer that a sample's embedding is extracted from, and pools that layer's output.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Graph, Partition } from './graph.ts';
import { ancestorsOf } from './head.ts';
import type { Layer } from './layers/layer.ts';
import { floatsOf } from './stages/partition.ts';

/** How the positions of an output, such as the tokens of a text, are pooled into one embedding. */
export type Pooling = 'mean' | 'max' | 'first' | 'last';

export interface EmbeddingSpec {
  /** Path of the layer whose output is pooled. Its last axis is the embedding dimension. */
  readonly layer: string;
  readonly pooling: Pooling;
  /** Whether embeddings are L2-normalized. */
  readonly isNormalised: boolean;
  /** Preprocessing before tokenization: `trimmed` strips surrounding whitespace, and `lowered` also lowercases. */
  readonly texts?: 'trimmed' | 'lowered' | undefined;
}

/** Returns the penultimate layer: the input of the last layer with a kernel, skipping dropout. */
export function classifierInput(graph: Graph): string {
  const classifier = graph.layers.findLast(({ weights }) => weights.some(({ role }) => role === 'kernel'));
  invariant(classifier !== undefined, 'a classifier has a layer with a kernel');
  let layer = layerAt(graph, classifier.inputs[0]);
  while (layer.kind === 'Dropout') layer = layerAt(graph, layer.inputs[0]);
  return layer.path;
}

/** Returns the layer with a pretrained text model's last hidden states, before any classifier. */
export function lastTokenStates({ layers }: Graph): string {
  const found = layers.findLast(
    ({ path, outputShape }) => outputShape.length === 2 && !/\/(predictions|vocabulary|softmax)$/.test(path),
  );
  invariant(found !== undefined, 'a text model has per-token hidden states');
  return found.path;
}

/** Prunes the model to the layers that the embedding depends on. */
export function upToEmbedding(graph: Graph, layer: string): Graph {
  return { version: graph.version, layers: ancestorsOf(graph, layer), input: graph.input, output: layer };
}

/** Returns the partition in which the whole model is frozen and its output is the boundary. */
export function wholePrefix(graph: Graph): Partition {
  const prefix = graph.layers.map(({ path }) => path);
  return { prefix, suffix: [], boundary: [graph.output], boundaryFloats: floatsOf(layerAt(graph, graph.output)) };
}

/** Returns the embedding dimension. */
export function embeddingDimension(graph: Graph, { layer }: Pick<EmbeddingSpec, 'layer'>): number {
  return layerAt(graph, layer).outputShape.at(-1) ?? 1;
}

/** Pools `states`, [positions, width], which contain no padding. A single position is returned unchanged. */
export function pooled(states: Float32Array, width: number, pooling: Pooling): Float32Array {
  const count = states.length / width;
  if (pooling === 'first' || count === 1) return states.slice(0, width);
  if (pooling === 'last') return states.slice(-width);
  const found = Float64Array.from(states.subarray(0, width));
  for (let start = width; start < states.length; start += width) {
    for (let i = 0; i < width; i++) {
      const [before, value] = [found[i] as number, states[start + i] as number];
      found[i] = pooling === 'max' ? Math.max(before, value) : before + value;
    }
  }
  return Float32Array.from(found, (value) => (pooling === 'max' ? value : value / count));
}

/** L2-normalizes a vector. A zero vector is returned unchanged. */
export function l2Normalize(vector: Float32Array): Float32Array {
  const length = Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0));
  return length === 0 ? vector : vector.map((value) => value / length);
}

function layerAt({ layers }: Graph, path: string | undefined): Layer {
  const layer = layers.find((one) => one.path === path);
  invariant(layer !== undefined, `the model has a layer ${path}`);
  return layer;
}
