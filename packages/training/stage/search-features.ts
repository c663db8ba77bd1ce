// The frozen features of a head search. Each depth is cached at the level of its own model, so the first stage finds the
// chosen depth's rows. One forward pass through the whole backbone fills the levels of all depths.

import type { EngineModel, PrefixPass, PrefixProgram } from '@thaw/engine/engine.ts';
import { withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { storesFeatures } from '@thaw/graph/stored-features.ts';
import { chosenModel } from '@thaw/job/chosen-model.ts';
import type { FeatureSourceOptions, Route } from '../cache/feature-options.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { Level } from '../cache/level.ts';
import type { StageInput } from './stage-input.ts';
import type { JobModel } from './stage-model.ts';

export interface SearchFeatures {
  /** The whole backbone's features. Computing them caches those of the other depths too. */
  readonly all: FeatureSource;
  /** The features of one of the search's cuts. */
  at(depth: number): FeatureSource;
}

export interface SearchOptions
  extends JobModel,
    Omit<FeatureSourceOptions, 'level' | 'boundaryFloats' | 'routes' | 'loadBlock'> {
  readonly input: StageInput;
  readonly levelOf: (graph: Graph, partition: Partition) => Level;
}

interface Depth {
  readonly cut: string;
  readonly model: EngineModel;
  /** The boundary of the pooled features. */
  readonly stored: Partition;
  readonly level: Level;
}

export function searchFeatures(options: SearchOptions): SearchFeatures {
  const { context, store, blockSize, levelOf, input } = options;
  const depths = (context.job.model.search?.cuts ?? []).map((cut): Depth => {
    const graph = withoutAdapters(chosenModel(context, { cut, pooling: 'mean' }).graph);
    const stored = boundaryAt(graph, graph.layers.find(storesFeatures)?.path as string);
    return { cut, model: options.model.onGraph(graph), stored, level: levelOf(graph, stored) };
  });
  store.retain([...depths.map(({ level }) => level), input.level]);
  const sourceOf = (deepest: Depth, ...shallower: Depth[]): FeatureSource =>
    input.openSource({
      ...options,
      level: deepest.level,
      boundaryFloats: deepest.stored.boundaryFloats,
      routes: [routeThrough(deepest, shallower, blockSize)],
    });
  return { all: sourceOf(...(depths as [Depth])), at: (depth) => sourceOf(depths[depth] as Depth) };
}

/** The pass also outputs the tokens at each shallower cut, which that depth's own model normalizes and pools. */
function routeThrough(deepest: Depth, shallower: readonly Depth[], blockSize: number): Route {
  const compiledOnUse = ({ model }: Depth, pass: PrefixPass): (() => PrefixProgram) => {
    let program: PrefixProgram | undefined;
    return () => (program ??= model.prefixProgram({ ...pass, blockSize }));
  };
  const tails = shallower.map((depth) => {
    const from = boundaryAt(depth.model.graph, `backbone/${depth.cut}`);
    return { from, program: compiledOnUse(depth, { from, targets: [depth.stored] }) };
  });
  const backbone = compiledOnUse(deepest, { from: null, targets: [deepest.stored, ...tails.map(({ from }) => from)] });
  return {
    from: null,
    passes: shallower.map(({ level }) => level),
    start: (input) => backbone().start(input, [undefined, ...tails.map(({ program }) => program())]),
  };
}

function boundaryAt(graph: Graph, path: string): Partition {
  return wholePrefix(upToEmbedding(graph, path));
}
