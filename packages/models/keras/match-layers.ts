// Matches the layers of a Keras file to the layers of a graph. Explicit names are matched exactly. Automatic names
// (`conv2d_7`) depend on the Keras session, so they are used only if both sides have the same ones; otherwise layers of
// a class are matched in order. Unnamed layers follow Keras' layer order. All missing, unexpected and mismatched layers
// are reported together.

import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { weightMismatchError } from '@thaw/graph/weights/match-weights.ts';
import { kerasOrder } from './keras-order.ts';
import { lastName, type StoredArray, type StoredLayer, snakeCase, splitCounter } from './stored-layer.ts';

/** Matches the layers and returns the weights. Throws ModelInvalid. `what` names the file. */
export function matchLayers(graph: Graph, stored: readonly StoredLayer[], what: string): Weights {
  const wanted = graph.layers.filter(({ weights }) => weights.length > 0);
  const unmatched = new Set(stored.filter(({ arrays }) => arrays.length > 0));
  const pairs = new Map<Layer, StoredLayer>();
  const pair = (layer: Layer, found: StoredLayer): void => {
    pairs.set(layer, found);
    unmatched.delete(found);
  };
  for (const [layer, found] of [...unnamed(graph, unmatched), ...renumbered(wanted, unmatched)]) pair(layer, found);
  for (const test of nameTests) {
    for (const layer of wanted) {
      const found = pairs.has(layer) ? undefined : byName(layer, unmatched, test);
      if (found) pair(layer, found);
    }
  }
  const matched = new Map<string, Tensor>();
  const problems: string[] = [];
  for (const layer of wanted) {
    const found = pairs.get(layer);
    if (found) problems.push(...takeArrays(layer, found, matched));
    else problems.push(`${layer.path} is missing (${layer.weights.map(({ name }) => lastName(name)).join(', ')})`);
  }
  for (const { name, location } of unmatched) problems.push(`${name ?? location} matches no layer`);
  if (problems.length > 0) throw weightMismatchError(what, problems);
  return matched;
}

type Pair = readonly [Layer, StoredLayer];

/**
 * Pairs the n-th unnamed layer of a class with the graph's n-th in Keras order. Skips counters that nested models make
 * ambiguous.
 */
function unnamed(graph: Graph, stored: ReadonlySet<StoredLayer>): Pair[] {
  const nameless = [...stored].filter(({ name }) => name === null);
  if (nameless.length === 0) return [];
  const ordered = kerasOrder(graph);
  return nameless.flatMap((found) => {
    const others = nameless.filter(({ kind, counter }) => kind === found.kind && counter === found.counter);
    if (others.length > 1) return [];
    const layer = ordered.filter(({ kind }) => snakeCase(kind) === found.kind)[found.counter];
    return layer && layer.weights.length > 0 ? [[layer, found] as const] : [];
  });
}

/** Pairs of layers of each class whose automatic names differ between graph and file. */
function renumbered(wanted: readonly Layer[], stored: ReadonlySet<StoredLayer>): Pair[] {
  const kinds = new Set(wanted.map((layer) => snakeCase(layer.kind)));
  return [...kinds].flatMap((kind) => {
    const layers = wanted.filter((layer) => snakeCase(layer.kind) === kind && baseOf(layer.path) === kind);
    const found = [...stored].filter(
      (layer) => layer.name !== null && baseOf(layer.name) === kind && (layer.kind ?? kind) === kind,
    );
    const inGraph = byCounter(layers, ({ path }) => lastName(path));
    const inFile = byCounter(found, ({ name }) => lastName(name as string));
    const same = inGraph.length === inFile.length && inGraph.every(([n], i) => n === inFile[i]?.[0]);
    const distinct = [inGraph, inFile].every((list) => new Set(list.map(([n]) => n)).size === list.length);
    if (same || !distinct || inGraph.length !== inFile.length) return [];
    return inGraph.map(([, layer], i) => [layer, inFile[i]?.[1] as StoredLayer] as const);
  });
}

const baseOf = (path: string): string => splitCounter(lastName(path)).base;

function byCounter<T>(layers: readonly T[], name: (layer: T) => string): (readonly [counter: number, layer: T])[] {
  return layers.map((layer) => [splitCounter(name(layer)).counter, layer] as const).sort(([a], [b]) => a - b);
}

type NameTest = (wanted: readonly string[], found: readonly string[]) => boolean;

/**
 * Name comparisons, tried in order: the full path; the outermost model and the layer, because files omit the levels in
 * between; the layer name alone.
 */
const nameTests: readonly NameTest[] = [
  (wanted, found) => wanted.join('/') === found.join('/'),
  (wanted, found) => wanted[0] === found[0],
  () => true,
];

function byName({ path }: Layer, stored: ReadonlySet<StoredLayer>, test: NameTest): StoredLayer | undefined {
  const names = path.split('/').slice(1);
  const [found, ...others] = [...stored].filter(
    ({ name }) => name !== null && lastName(name) === names.at(-1) && test(names, name.split('/')),
  );
  return others.length === 0 ? found : undefined;
}

/** Assigns a layer's arrays by name if the names match, otherwise by position: Keras' weight order is fixed. */
function takeArrays(layer: Layer, stored: StoredLayer, into: Map<string, Tensor>): string[] {
  const arrays = layer.kind === 'Normalization' ? stored.arrays.filter(isWeight) : stored.arrays;
  const expected = layer.weights.map(({ name }) => lastName(name));
  if (arrays.length !== expected.length) {
    const found = arrays.map(({ name, tensor }) => `${name} [${tensor.shape}]`).join(', ');
    return [`${layer.path}: found ${arrays.length} arrays (${found}); expected ${expected.join(', ')}`];
  }
  const byName = new Map(arrays.map((array) => [array.name, array]));
  const named = expected.every((name) => byName.has(name));
  return layer.weights.flatMap(({ name, shape }, i) => {
    const { tensor } = (named ? byName.get(lastName(name)) : arrays[i]) as StoredArray;
    into.set(name, tensor);
    return tensor.shape.join() === shape.join() ? [] : [`${name}: found shape [${tensor.shape}]; expected [${shape}]`];
  });
}

/** Whether an array is a weight rather than the sample count of a Normalization layer, which Keras never uses. */
function isWeight({ tensor }: StoredArray): boolean {
  return tensor.shape.length > 0;
}
