// Dropout (Srivastava et al., 2014) and stochastic depth (Huang et al., 2016) in transformers. Both are attributes of
// existing layers rather than layers, so they do not affect feature caching or export. They apply only to layers after
// the frozen prefix.

import type { Graph } from './graph.ts';
import type { Layer } from './layers/layer.ts';

/** Dropout probabilities by site. Sites that the model lacks are absent. */
export interface DropoutRates {
  /** Dropout on token or patch embeddings, before the first block. */
  readonly embedded?: number;
  /** Dropout on attention probabilities. */
  readonly attention?: number;
  /** Dropout on the attention output, before the residual addition. */
  readonly attended?: number;
  /** Dropout on the MLP output, before the residual addition. */
  readonly mixed?: number;
  /** Stochastic depth (drop path): the probability of dropping a sample's whole attention or MLP branch. */
  readonly branches?: number;
}

/** Returns the model's own dropout rates, or `choice.rate` at every site with stochastic depth disabled. */
export function chosenRates(
  modelRates: DropoutRates,
  choice: { readonly source?: object | undefined; readonly rate?: number | undefined },
): DropoutRates {
  const { branches: _branches, ...values } = modelRates;
  const { rate } = choice;
  return rate === undefined ? modelRates : Object.fromEntries(Object.keys(values).map((site) => [site, rate]));
}

/** Sets the `dropout` attribute of the affected layers, which are found by Thaw's naming scheme for transformers. */
export function withDropout(graph: Graph, rates: DropoutRates): Graph {
  const embedded = graph.layers.findLast(({ path }) => /\/places(_norm)?$/.test(path));
  const dropoutOf = (layer: Layer): Layer['dropout'] => {
    if (layer === embedded) return { rate: rates.embedded ?? 0 };
    if (layer.kind === 'Attention') return { rate: rates.attention ?? 0 };
    const [, part] = /\/(?:block|encoder|decoder)_\d+_(?:self_|cross_)?(output|mlp2)$/.exec(layer.path) ?? [];
    if (!part) return undefined;
    if (rates.branches) return { rate: rates.branches, isWhole: true };
    return { rate: (part === 'output' ? rates.attended : rates.mixed) ?? 0 };
  };
  const layers = graph.layers.map((layer) => {
    const dropout = dropoutOf(layer);
    return dropout && dropout.rate > 0 ? { ...layer, dropout } : layer;
  });
  return { ...graph, layers };
}
