// Splits the model into a frozen prefix and a suffix for one stage. The suffix is every layer that depends on a
// trainable tensor, on randomness in the head or on a clip's stored features. The prefix runs once per sample and view,
// in inference mode, so its dropout layers are inactive (EfficientNet has nine). Layers that would only enlarge the
// cache boundary move to the suffix.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { StageBoundary } from '@thaw/schedule/resolved-stage.ts';
import { adapterKernels } from '../adapters/adapters.ts';
import type { Graph, Partition } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { sizesOf } from '../layers/layer-config.ts';
import { kindOf } from '../layers/layers.ts';
import { standardizationPath } from '../standardization.ts';
import { storesFeatures } from '../stored-features.ts';
import { cutPointsOf } from './blocks.ts';

/**
 * Partitions the model for a non-empty list of trainable weights. Throws NotSupported if the backward pass reaches a
 * layer without a gradient.
 */
export function partitionFor(graph: Graph, trainable: readonly string[], boundary?: StageBoundary): Partition {
  const names = new Set(trainable);
  invariant(names.size > 0, 'a stage without trainable tensors');
  requireGradients(graph, trainable);
  if (boundary) return partitionAfter(graph, boundary);
  const suffix = new Set<string>();
  const stored = graph.layers.find(storesFeatures)?.path;
  for (const layer of graph.layers) {
    const trains = layer.path === standardizationPath || layer.weights.some(({ name }) => names.has(name));
    const isOfSuffix = trains || isStochastic(layer) || kindOf(layer).joinsSamples === true;
    if (isOfSuffix || layer.inputs.some((input) => input === stored || suffix.has(input))) suffix.add(layer.path);
  }
  deferEnlargingLayers(graph, suffix);
  const firstAdapter = graph.adapters?.find((adapter) => adapterKernels(adapter).some((name) => names.has(name)));
  if (firstAdapter) narrowBoundary(graph, suffix, firstAdapter.layer);
  return partitionAt(graph, suffix);
}

/**
 * Returns the boundary just before a clip's feature pooling, the cache boundary for unpooled patch features.
 * Null if the model has no such pooling.
 */
export function beforeStoredFeatures(graph: Graph): Partition | null {
  const first = graph.layers.findIndex(storesFeatures);
  return first < 0 ? null : partitionAt(graph, new Set(graph.layers.slice(first).map(({ path }) => path)));
}

function partitionAfter(graph: Graph, { layer, isHalf }: StageBoundary): Partition {
  const paths = graph.layers.map(({ path }) => path);
  invariant(paths.includes(layer), `the cache boundary ${layer} is not in the model`);
  return { ...partitionAt(graph, new Set(paths.slice(paths.indexOf(layer) + 1))), ...(isHalf && { isHalf }) };
}

function partitionAt(graph: Graph, suffix: ReadonlySet<string>): Partition {
  const boundary = boundaryOf(graph, suffix);
  return {
    prefix: graph.layers.filter(({ path }) => !suffix.has(path)).map(({ path }) => path),
    suffix: graph.layers.filter(({ path }) => suffix.has(path)).map(({ path }) => path),
    boundary: boundary.map(({ path }) => path),
    boundaryFloats: boundary.reduce((sum, layer) => sum + floatsOf(layer), 0),
  };
}

function isStochastic(layer: Layer): boolean {
  return kindOf(layer).random === true && layer.config.rate !== 0 && !layer.path.startsWith('backbone/');
}

/** Prefix layers that the suffix reads. */
function boundaryOf(graph: Graph, suffix: ReadonlySet<string>): Layer[] {
  const read = new Set(graph.layers.filter(({ path }) => suffix.has(path)).flatMap(({ inputs }) => inputs));
  if (graph.targets !== undefined) read.add(graph.targets);
  return graph.layers.filter(({ path }) => read.has(path) && !suffix.has(path));
}

/**
 * Moves the boundary earlier to shrink the cache. With LoRA, the outputs of the frozen base layer and its siblings
 * (such as the key projection) would all be cached. If the last single tensor before them is smaller, it is cached
 * instead and they run at every step. `adapted` is the first layer with a trainable adapter.
 */
function narrowBoundary({ layers, ...graph }: Graph, suffix: Set<string>, adapted: string): void {
  const first = layers.findIndex(({ path }) => suffix.has(path) || path === adapted);
  const cuts = new Set(cutPointsOf({ ...graph, layers }));
  const cut = layers.findLastIndex(({ path }, index) => index < first && cuts.has(path));
  const before = layers.slice(0, cut + 1);
  // An embedding lookup is as fast as reading the cache, so it does not justify a boundary.
  const computes = before.some((layer) => kindOf(layer).affine !== undefined);
  const narrow = new Set(layers.slice(computes ? cut + 1 : 0).map(({ path }) => path));
  narrow.delete(graph.input);
  const floats = (of: ReadonlySet<string>): number =>
    boundaryOf({ ...graph, layers }, of).reduce((sum, layer) => sum + floatsOf(layer), 0);
  if (computes && floats(narrow) >= floats(suffix)) return;
  for (const path of narrow) suffix.add(path);
}

/**
 * Moves a weightless layer at the boundary, such as padding, to the suffix when its input is smaller than its output.
 */
function deferEnlargingLayers(graph: Graph, suffix: Set<string>): void {
  const byPath = new Map(graph.layers.map((layer) => [layer.path, layer]));
  for (;;) {
    const moved = boundaryOf(graph, suffix).find((layer) => {
      const [only, ...others] = layer.inputs;
      const input = only === undefined || others.length > 0 ? undefined : byPath.get(only);
      const readInPrefix = graph.layers.some(({ path, inputs }) => !suffix.has(path) && inputs.includes(layer.path));
      return input && layer.weights.length === 0 && !readInPrefix && floatsOf(input) < floatsOf(layer);
    });
    if (!moved) return;
    suffix.add(moved.path);
  }
}

export function floatsOf({ outputShape }: Layer): number {
  return elementsOf(outputShape);
}

/**
 * Some layers can run frozen but have no gradient. Throws NotSupported naming the first such layer that the backward
 * pass would reach. `trainable` lists the names of the trainable weights.
 */
function requireGradients(graph: Graph, trainable: readonly string[]): void {
  const names = new Set(trainable);
  const reached = new Set<string>();
  for (const layer of graph.layers) {
    const trains = layer.weights.some(({ name }) => names.has(name));
    if (!trains && !layer.inputs.some((input) => reached.has(input))) continue;
    reached.add(layer.path);
    if (hasGradient(layer)) continue;
    const what = trains ? 'its weights' : 'layers before it';
    throw new ThawError(
      'NotSupported',
      `${layer.path} (${layer.kind}): found dilation_rate ${JSON.stringify(layer.config.dilation_rate)}, which has no ` +
        `gradient; expected 1 when ${what} are trained. Train only layers after it`,
      { data: { layer: layer.path } },
    );
  }
}

function hasGradient(layer: Layer): boolean {
  return sizesOf(layer, 'dilation_rate', 1).every((rate) => rate === 1);
}
