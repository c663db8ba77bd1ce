// Selects the LoRA target layers: backbone Dense and convolution layers that match the job's globs, or the model's
// defaults. The new head is fully trained and gets no adapter.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Adapter, Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { numberOf } from '../layers/layer-config.ts';
import { layersMatching, suggestedLayers } from '../stages/select.ts';

export interface AdapterRules {
  readonly rank: number;
  readonly alpha: number;
  /** Globs over layer paths, with or without `backbone/`; `last(n)` and `block(NAME)` work too. */
  readonly layers: readonly string[];
}

/**
 * Returns the default targets: a transformer's query and value projections (Hu et al., 2021), or else every eligible
 * layer.
 */
export function defaultAdaptedLayers({ layers }: Pick<Graph, 'layers'>): readonly string[] {
  if (layers.some(({ path }) => path === 'backbone/decoder_queries'))
    return ['backbone/*coder_*_query', 'backbone/*coder_*_value'];
  const isTransformer = layers.some(({ kind }) => kind === 'Attention' || kind === 'WindowAttention');
  return isTransformer ? ['backbone/block_*_query', 'backbone/block_*_value'] : ['backbone/**'];
}

/**
 * Resolves the rules to adapters. Throws JobInvalid if a glob matches no layer, or the rank is too large for all of its
 * matches.
 */
export function adaptersFor(graph: Graph, { rank, alpha, layers: patterns }: AdapterRules): Adapter[] {
  const eligible = new Map(graph.layers.filter(canBeAdapted).map((layer) => [layer.path, layer]));
  const chosen = new Set<string>();
  for (const pattern of patterns) {
    const matched = pathsOf(graph, pattern).flatMap((path) => eligible.get(path) ?? []);
    if (matched.length === 0) throw matchesNothing([...eligible.keys()], pattern);
    const fitting = matched.filter((layer) => rank <= rankMax(layer));
    if (fitting.length === 0) throw rankTooLarge(matched, rank);
    for (const { path } of fitting) chosen.add(path);
  }
  return [...eligible.keys()].filter((path) => chosen.has(path)).map((layer) => ({ layer, rank, scale: alpha / rank }));
}

/**
 * Returns whether a layer supports LoRA. Grouped and depthwise convolutions do not, because it would save almost
 * nothing.
 */
export function canBeAdapted(layer: Layer): boolean {
  if (!layer.path.startsWith('backbone/')) return false;
  return layer.kind === 'Dense' || (/^Conv[23]D$/.test(layer.kind) && numberOf(layer, 'groups', 1) === 1);
}

/** Returns a layer's maximum adapter rank: the smaller dimension of its weight matrix. */
function rankMax({ weights }: Layer): number {
  const shape = weights[0]?.shape ?? [];
  const outputs = shape.at(-1) ?? 0;
  return Math.min(outputs, elementsOf(shape.slice(0, -1)));
}

function pathsOf(graph: Graph, pattern: string): string[] {
  const paths = layersMatching(graph, pattern, 'layers');
  return paths.length > 0 ? paths : layersMatching(graph, `backbone/${pattern}`, 'layers');
}

function matchesNothing(eligible: readonly string[], pattern: string): ThawError {
  const names = suggestedLayers(pattern, eligible);
  const expected =
    names.length > 0 ? `candidates include ${names.join(', ')}` : 'this model has none, so remove adapters';
  const found = `"${pattern}" matches no Dense or convolution layer of the backbone`;
  return new ThawError('JobInvalid', `${found}; ${expected}`, { data: { pattern } });
}

function rankTooLarge(matched: readonly Layer[], rank: number): ThawError {
  const [largest] = matched.toSorted((a, b) => rankMax(b) - rankMax(a)) as [Layer];
  const expected = `expected at most ${rankMax(largest)}, the smaller weight dimension of ${largest.path}`;
  return new ThawError('JobInvalid', `found ${rank}; ${expected}`, { data: { field: 'rank' } });
}
