// The candidates of a head search: depths of a video backbone, each with every way to pool its features (ADR 39).

import type { Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { blockEnds, cutPointsOf } from '../stages/blocks.ts';
import type { ClipPooling } from './clip-pooling.ts';

export interface HeadSearch {
  /** Values for `model.cut`: the job's own, then earlier layers from deep to shallow. */
  readonly cuts: readonly string[];
  readonly poolings: readonly ClipPooling[];
  /** The L2 penalty of the probes, if it is not their default. */
  readonly penalty?: number;
  /** If set, the search keeps the deepest cut whose best score is within this much of the best of all. */
  readonly depthLeadMin?: number;
}

export interface HeadCandidate {
  readonly cut: string;
  readonly pooling: ClipPooling;
}

/** The candidates in order of preference. The first is the job's model before the search. */
export function candidatesOf({ cuts, poolings }: HeadSearch): HeadCandidate[] {
  return cuts.flatMap((cut) => poolings.map((pooling) => ({ cut, pooling })));
}

type Named = Readonly<Record<keyof HeadCandidate, string>>;

export function isSameCandidate(a: Named, b: Named): boolean {
  return a.cut === b.cut && a.pooling === b.pooling;
}

/** The depths that are tried besides the full one, in sixths of a transformer's blocks. */
const sixths = [5, 4, 3, 2];

/** Names of the earlier layers that a search tries. Only transformers have any. */
export function shallowerCuts(backbone: Graph): string[] {
  const ends = blockEnds(backbone);
  const depths = new Set(sixths.map((sixth) => Math.round((sixth * ends.length) / 6)));
  return [...depths]
    .filter((blocks) => blocks > 0 && blocks < ends.length)
    .map((blocks) => (ends[blocks - 1] as Layer).path.replace(/^backbone\//, ''));
}

/**
 * Drops a transformer's blocks after the layer `cut`. The final normalization and the patch grid stay, and read that
 * layer instead. Returns null unless `cut` is in the residual stream.
 */
export function withBlocksUpTo(graph: Graph, cut: string): Graph | null {
  const last = blockEnds(graph).at(-1);
  const kept = graph.layers.find(({ path }) => path === cut || path === `backbone/${cut}`);
  if (!last || !kept || kept.outputShape.join() !== last.outputShape.join()) return null;
  const [from, to] = [graph.layers.indexOf(kept), graph.layers.indexOf(last)];
  if (!cutPointsOf(graph).includes(kept.path)) return null;
  if (from >= to) return graph;
  const tail = graph.layers
    .slice(to + 1)
    .map((layer) => ({ ...layer, inputs: layer.inputs.map((input) => (input === last.path ? kept.path : input)) }));
  return { ...graph, layers: [...graph.layers.slice(0, from + 1), ...tail] };
}
