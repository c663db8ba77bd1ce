// Selects a stage's trainable tensors with globs over whole layer paths, `last(n)` backbone blocks, `block(NAME)` and
// `adapters`. A pattern that selects nothing is an error. ranked.ts resolves `ranked(n)` beforehand.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { globPattern } from '@thaw/common/text/glob.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { adapterLayers } from '../adapters/adapters.ts';
import type { Graph } from '../graph.ts';
import type { Layer, WeightSpec } from '../layers/layer.ts';
import { blocksOf } from './blocks.ts';

export interface Selection {
  /** Trainable tensors in the graph's order. Moving statistics are never among them. */
  readonly tensors: readonly WeightSpec[];
  /** Paths of the layers that hold these tensors. */
  readonly layers: readonly string[];
  /** Paths of the matched BatchNorm layers, including those without trainable weights. */
  readonly normalizations: readonly string[];
}

const suggestionsMax = 3;
/** The pattern that selects all adapters. */
export const allAdapters = 'adapters';

/**
 * Selects tensors. Throws JobInvalid for a pattern that selects no trainable tensor, or both a layer and its adapter.
 */
export function selectTrainable(graph: Graph, patterns: readonly string[]): Selection {
  const matched = new Set<string>();
  const trainable = new Map(graph.layers.map((layer) => [layer.path, trainableOf(layer)]));
  for (const pattern of patterns) {
    const paths = layersMatching(graph, pattern);
    if (!paths.some((path) => trainable.get(path)?.length)) throw matchesNothing(graph, pattern);
    for (const path of paths) matched.add(path);
  }
  rejectLayerWithAdapter(graph, patterns, matched);
  const found = graph.layers.filter(({ path }) => matched.has(path));
  const trainableLayers = found.filter((layer) => trainableOf(layer).length > 0);
  return {
    layers: trainableLayers.map(({ path }) => path),
    tensors: trainableLayers.flatMap(trainableOf),
    normalizations: found.filter(({ kind }) => kind === 'BatchNormalization').map(({ path }) => path),
  };
}

/** Returns the reason why the patterns are invalid for this model, or null if they are valid. */
export function selectionProblem(graph: Graph, patterns: readonly string[]): string | null {
  try {
    selectTrainable(graph, patterns);
    return null;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code === 'JobInvalid') return thrown.message;
    throw thrown;
  }
}

function trainableOf({ weights }: Layer): WeightSpec[] {
  return weights.filter(({ role }) => role !== 'movingMean' && role !== 'movingVariance');
}

/** Throws if both a layer and its adapter are selected, because the adapter would then save nothing. */
function rejectLayerWithAdapter(graph: Graph, patterns: readonly string[], matched: ReadonlySet<string>): void {
  const both = graph.adapters?.find(
    (adapter) => matched.has(adapter.layer) && adapterLayers(adapter).some((path) => matched.has(path)),
  );
  if (!both) return;
  const pattern = patterns.find((one) => layersMatching(graph, one).includes(both.layer)) ?? '';
  throw new ThawError(
    'JobInvalid',
    `trainable: found "${pattern}", which trains ${both.layer} together with its adapter; expected "${allAdapters}" ` +
      'instead, or model.adapters.layers without that layer',
    { data: { pattern } },
  );
}

/** Returns the paths of all layers that a pattern matches, trainable or not. `field` appears in error messages. */
export function layersMatching(graph: Graph, pattern: string, field = 'trainable'): string[] {
  const one = /^block\((.+)\)$/.exec(pattern)?.[1];
  if (one !== undefined) return blockNamed(graph, one, field);
  if (pattern === allAdapters) return (graph.adapters ?? []).flatMap(adapterLayers);
  const last = /^last\((\d+)\)$/.exec(pattern);
  if (!last) {
    const glob = globPattern(pattern);
    return graph.layers.map(({ path }) => path).filter((path) => glob.test(path));
  }
  const count = Number(last[1]);
  const blocks = blocksOf(graph);
  if (count < 1 || count > blocks.length) {
    const names = blocks.map(({ name }) => name).join(', ');
    const expected = `expected last(1) to last(${blocks.length}), because the backbone has ${blocks.length} blocks: ${names}`;
    throw new ThawError('JobInvalid', `${field}: found "${pattern}"; ${expected}`, { data: { pattern } });
  }
  return blocks.slice(-count).flatMap(({ layers }) => layers);
}

function blockNamed(graph: Graph, name: string, field: string): string[] {
  const blocks = blocksOf(graph);
  const found = blocks.filter((block) => block.name === name);
  if (found.length > 0) return found.flatMap(({ layers }) => layers);
  const pattern = `block(${name})`;
  const names = blocks.map((block) => block.name);
  const shown = [...new Set([...nearest(name, names, suggestionsMax), ...names.slice(-1)])].join(', ');
  throw new ThawError(
    'JobInvalid',
    `${field}: found "${pattern}"; expected one of the backbone's ${blocks.length} blocks, such as ${shown}`,
    { data: { pattern } },
  );
}

function matchesNothing(graph: Graph, pattern: string): ThawError {
  if (pattern === allAdapters) {
    const found = `trainable: found "${pattern}", but the model has none`;
    return new ThawError('JobInvalid', `${found}; set model.adapters, for example to {rank: 8}`, {
      data: { pattern },
    });
  }
  const weighted = graph.layers.filter((layer) => trainableOf(layer).length > 0).map(({ path }) => path);
  return new ThawError(
    'JobInvalid',
    `trainable: "${pattern}" matches no layer with trainable tensors; candidates include ` +
      `${suggestedLayers(pattern, weighted).join(', ')} (patterns match whole paths: \`backbone/block5_*\`, \`head/**\`, \`last(2)\`)`,
    { data: { pattern } },
  );
}

/** The paths that resemble a pattern without matches, or else the last ones. */
export function suggestedLayers(pattern: string, paths: readonly string[]): string[] {
  const near = [pattern, `backbone/${pattern}`].flatMap((name) => nearest(name, paths, suggestionsMax));
  return [...new Set(near.length > 0 ? near : paths.slice(-suggestionsMax))].slice(0, suggestionsMax);
}
