// Derives the model that a stage runs, and its division into trained and frozen parts. The plan, the checks and the
// trainers all take these from here, so they cannot disagree.

import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { withoutAdapters } from '../adapters/adapters.ts';
import type { Graph, Partition } from '../graph.ts';
import { type StageStatistics, stageStatistics, statisticsNames } from './batch-statistics.ts';
import { partitionFor } from './partition.ts';
import { type Selection, selectTrainable } from './select.ts';

export type StageShape = Pick<ResolvedStage, 'select' | 'batchNorm' | 'skipsAdapters' | 'boundary'>;

export interface StageParts extends Pick<Selection, 'tensors'> {
  /** The names of `tensors`. */
  readonly trainable: readonly string[];
  readonly statistics: StageStatistics;
  /** The names of the trainable tensors, and of the running statistics that the steps update. */
  readonly changing: readonly string[];
  readonly partition: Partition;
}

/** `graph` is the job's model, or that of this stage. Another stage's model may lack the layers that this one trains. */
export function stageParts(graph: Graph, stage: StageShape): StageParts {
  const own = stageGraph(graph, stage);
  const { tensors } = selectTrainable(own, stage.select);
  const trainable = tensors.map(({ name }) => name);
  const statistics = stageStatistics(own, stage);
  const changing = [...trainable, ...statisticsNames(statistics.moved)];
  return { tensors, trainable, statistics, changing, partition: partitionFor(own, changing, stage.boundary) };
}

/** The engine caches programs by the identity of their graph. */
const graphsWithoutAdapters = new WeakMap<Graph, Graph>();

/** The model that a stage runs. Equal arguments give the same object. */
export function stageGraph(graph: Graph, { skipsAdapters }: Pick<ResolvedStage, 'skipsAdapters'>): Graph {
  if (!skipsAdapters) return graph;
  const own = graphsWithoutAdapters.get(graph) ?? withoutAdapters(graph);
  graphsWithoutAdapters.set(graph, own);
  return own;
}
