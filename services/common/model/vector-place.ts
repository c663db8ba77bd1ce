// Says where in a network the vector of a sample is taken, and makes that vector of the layer's output.

import { invariant } from '../errors/thaw-error.ts';
import type { Graph, Layer, Partition } from './graph.ts';
import { ancestorsOf } from './head.ts';
import { floatsOf } from './stages/partition.ts';

/** How the places of an output, such as the tokens of a text, become one vector. */
export type Pooling = 'mean' | 'max' | 'first' | 'last';

export interface VectorPlace {
  /** Path of the layer whose output is pooled. Its last axis is the vector's. */
  readonly layer: string;
  readonly pooling: Pooling;
  /** Whether vectors are scaled to a length of 1. */
  readonly isNormalised: boolean;
  /** How a text is changed before it becomes tokens: blanks at its ends are dropped, and its letters made small too. */
  readonly texts?: 'trimmed' | 'lowered' | undefined;
}

/** The layer whose output enters the last layer with a kernel of a network with a head. */
export function classifierInput(graph: Graph): string {
  const classifier = graph.layers.findLast(({ weights }) => weights.some(({ role }) => role === 'kernel'));
  invariant(classifier !== undefined, 'a classifier has a layer with a kernel');
  let layer = layerAt(graph, classifier.inputs[0]);
  while (layer.kind === 'Dropout') layer = layerAt(graph, layer.inputs[0]);
  return layer.path;
}

/** The last layer of a pretrained network for texts that has a vector at each token, before any classifier. */
export function lastTokenStates({ layers }: Graph): string {
  const found = layers.findLast(
    ({ path, outputShape }) => outputShape.length === 2 && !/\/(predictions|vocabulary|softmax)$/.test(path),
  );
  invariant(found !== undefined, 'a network for texts has a vector for each token');
  return found.path;
}

/** The network without the layers that the vector does not depend on. */
export function upToVector(graph: Graph, layer: string): Graph {
  return { version: graph.version, layers: ancestorsOf(graph, layer), input: graph.input, output: layer };
}

/** The partition in which all of a network is frozen, and its output is the boundary. */
export function wholePrefix(graph: Graph): Partition {
  const prefix = graph.layers.map(({ path }) => path);
  return { prefix, suffix: [], boundary: [graph.output], boundaryFloats: floatsOf(layerAt(graph, graph.output)) };
}

/** How many numbers a vector has. */
export function vectorWidth(graph: Graph, { layer }: Pick<VectorPlace, 'layer'>): number {
  return layerAt(graph, layer).outputShape.at(-1) ?? 1;
}

/** Pools `places`, [places, width], which hold no padding. The numbers of a single place keep their bits. */
export function pooled(places: Float32Array, width: number, pooling: Pooling): Float32Array {
  const count = places.length / width;
  if (pooling === 'first' || count === 1) return places.slice(0, width);
  if (pooling === 'last') return places.slice(-width);
  const found = Float64Array.from(places.subarray(0, width));
  for (let start = width; start < places.length; start += width) {
    for (let i = 0; i < width; i++) {
      const [before, value] = [found[i] as number, places[start + i] as number];
      found[i] = pooling === 'max' ? Math.max(before, value) : before + value;
    }
  }
  return Float32Array.from(found, (value) => (pooling === 'max' ? value : value / count));
}

/** The vector at a length of 1; one of zeros stays as it is. */
export function normalised(vector: Float32Array): Float32Array {
  const length = Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0));
  return length === 0 ? vector : vector.map((value) => value / length);
}

function layerAt({ layers }: Graph, path: string | undefined): Layer {
  const layer = layers.find((one) => one.path === path);
  invariant(layer !== undefined, `the network has a layer ${path}`);
  return layer;
}
