// Plans which cache boundaries one pass over the dataset can precompute: those of later stages whose frozen prefix no
// earlier stage changes. The planner and the trainers share these pure functions. They only forecast: cache hits depend
// on a key that includes the weights, so a wrong forecast costs time but never changes results.

import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { Graph, Partition } from '../graph.ts';
import { withEveryBlock } from './ranked.ts';
import { selectionProblem } from './select.ts';
import { type StageShape, stageParts } from './stage-parts.ts';

/** A stage's cache boundary and the layers that it changes. */
export interface StageCut {
  readonly partition: Partition;
  /** Paths of layers with a trained weight or an updated moving statistic. */
  readonly trained: ReadonlySet<string>;
  /** Whether the stage starts by re-estimating the statistics of frozen layers. */
  readonly entersChanged: boolean;
  /** Whether the stage runs another graph than the later stages, and so caches nothing for them. */
  readonly isSeparate: boolean;
  /** Whether the stage draws new views in every epoch, and so reads nothing from the cache. */
  readonly isFresh: boolean;
  /** Whether the stage decodes videos, or their compact copies, in every epoch. */
  readonly decodesVideos: boolean;
}

/** `graph` is the job's model, with the layers of all stages. */
export function stageCuts(
  graph: Graph,
  stages: readonly (StageShape & Pick<ResolvedStage, 'views' | 'readsCopies' | 'readsOriginals'>)[],
): StageCut[] {
  return stages.map((stage) => {
    const { changing, partition } = stageParts(graph, stage);
    const names = new Set(changing);
    const trains = graph.layers.filter(({ weights }) => weights.some(({ name }) => names.has(name)));
    return {
      partition,
      trained: new Set(trains.map(({ path }) => path)),
      entersChanged: stage.batchNorm === 'adapt',
      isSeparate: stage.skipsAdapters === true,
      isFresh: stage.views === 'fresh',
      decodesVideos: stage.readsCopies ?? stage.readsOriginals ?? false,
    };
  });
}

/** Until blocks are ranked, a stage is assumed to train all of them, so that no speculative boundary is cached. */
export function widestCuts(graph: Graph, stages: readonly ResolvedStage[]): StageCut[] {
  const widest = stages.map((stage) => withEveryBlock(stage, graph));
  return stageCuts(graph, widest);
}

/**
 * Returns whether the prefix computes anything. If not, the boundary is the input and the cache holds preprocessed
 * samples.
 */
export function prefixComputes({ prefix, boundary }: Partition): boolean {
  return prefix.some((path) => !boundary.includes(path)) || boundary.length > 1;
}

/** Returns whether the prefix of `inner` is contained in the prefix of `outer`. */
export function isPrefixOf(inner: Partition, outer: Partition): boolean {
  const layers = new Set(outer.prefix);
  return inner.prefix.every((path) => layers.has(path));
}

export function sameBoundary(a: Partition, b: Partition): boolean {
  return a.boundary.join() === b.boundary.join() && a.isHalf === b.isHalf;
}

/** Returns the later stages' boundaries that stage `index` caches along with its own, in stage order. */
export function upcomingBoundaries(cuts: readonly StageCut[], index: number): Partition[] {
  const current = cuts[index]?.partition;
  if (cuts[index]?.isSeparate) return [];
  const found: Partition[] = [];
  for (let later = index + 1; later < cuts.length && current; later++) {
    const { partition } = cuts[later] as StageCut;
    const known = [current, ...found].some((other) => sameBoundary(other, partition));
    if (known || !prefixComputes(partition) || !isPrefixOf(partition, current)) continue;
    if (staysUnchanged(partition, cuts, { from: index, to: later })) found.push(partition);
  }
  return found;
}

/**
 * Returns the boundaries within `current` that other jobs start from. `selections` are their trainable patterns; invalid
 * ones are ignored.
 */
export function boundariesOfOtherJobs(
  graph: Graph,
  current: Partition,
  selections: readonly (readonly string[])[],
): Partition[] {
  const known = selections.filter((select) => selectionProblem(graph, select) === null);
  const found: Partition[] = [];
  for (const { partition } of stageCuts(
    graph,
    known.map((select) => ({ select, batchNorm: 'frozen' })),
  )) {
    const isKnown = [current, ...found].some((other) => sameBoundary(other, partition));
    if (!isKnown && prefixComputes(partition) && isPrefixOf(partition, current)) found.push(partition);
  }
  return found;
}

/** Returns whether an earlier stage has already cached or read valid features for the boundary of stage `index`. */
export function isCachedEarlier(cuts: readonly StageCut[], index: number): boolean {
  const current = cuts[index]?.partition;
  if (!current || !prefixComputes(current)) return false;
  return cuts
    .slice(0, index)
    .some(
      ({ partition, isSeparate }, from) =>
        !isSeparate && isPrefixOf(current, partition) && staysUnchanged(current, cuts, { from, to: index }),
    );
}

/**
 * Returns whether stage `index` or a later one needs the input samples again, because its prefix is empty or cannot be
 * computed from a boundary that stage `index` caches.
 */
export function needsInputAgain(cuts: readonly StageCut[], index: number): boolean {
  const { partition: current, isSeparate, isFresh } = cuts[index] as StageCut;
  // Those videos take the place of decoded samples.
  if (cuts.some(({ decodesVideos }) => decodesVideos)) return false;
  // Decoded validation clips alone would only crowd out features.
  if (isFresh) return false;
  if (!prefixComputes(current)) return true;
  const stored = isSeparate ? [] : [current, ...upcomingBoundaries(cuts, index)];
  const isServed = (partition: Partition, to: number): boolean =>
    stored.some((level) => leadsTo(level, partition) && staysUnchanged(level, cuts, { from: index, to }));
  return cuts.some((cut, later) => later > index && !cut.isFresh && !isServed(cut.partition, later));
}

/** Returns whether the features at `to` can be computed from those at `from`. Rounded features would change them. */
export function leadsTo(from: Partition, to: Partition): boolean {
  return from.isHalf ? sameBoundary(from, to) : isPrefixOf(from, to);
}

/** Returns whether the prefix of stage `index` still has the pretrained weights when the stage trains. */
export function hasPretrainedPrefix(cuts: readonly StageCut[], index: number): boolean {
  const { partition } = cuts[index] as StageCut;
  return (
    !prefixComputes(partition) || (!cuts[0]?.entersChanged && staysUnchanged(partition, cuts, { from: 0, to: index }))
  );
}

/** Returns whether the prefix stays unchanged from stage `from` until stage `to` starts. */
function staysUnchanged(
  { prefix }: Partition,
  cuts: readonly StageCut[],
  { from, to }: { from: number; to: number },
): boolean {
  const touched = cuts.slice(from, to).some(({ trained }) => prefix.some((path) => trained.has(path)));
  return !touched && !cuts.slice(from + 1, to + 1).some(({ entersChanged }) => entersChanged);
}
