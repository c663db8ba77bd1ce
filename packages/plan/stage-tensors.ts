// The tensors that each stage trains, in the planned model or in a candidate of the head search. Pure.

import type { Graph } from '@thaw/graph/graph.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import { withBlocksBySize, withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { chosenModel, largestCandidate } from '@thaw/job/chosen-model.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

export function stageTensors(graph: Graph, stage: ResolvedStage): Omit<PreparedStage, 'stage' | 'plan' | 'warnings'> {
  const { tensors, layers } = selectTrainable(graph, withBlocksBySize(stage, graph, 'largest').select);
  // The ranking is not known yet, so assume that any block may be trained.
  const { statistics, partition } = stageParts(graph, withEveryBlock(stage, graph));
  return { trainable: tensors, layers, statistics, partition };
}

/** The job after a search that has chosen this candidate. It serves only estimates, because it keeps the planned weights. */
export function withCandidate(prepared: PreparedJob, candidate: HeadCandidate): PreparedJob {
  const { job, graph } = chosenModel(prepared, candidate);
  const { search: _, ...model } = job.model;
  const stages = prepared.stages.map((one) => ({ ...one, ...stageTensors(graph, one.stage) }));
  return { ...prepared, job: { ...job, model }, graph, stages };
}

/** Estimates ask for this once per stage and number of GPUs. */
const largestJobs = new WeakMap<PreparedJob, PreparedJob>();

/** A job and one of its stages with the largest head that its search may choose, for which memory must suffice. */
export function atLargestHead(prepared: PreparedJob, stage: PreparedStage): [PreparedJob, PreparedStage] {
  const candidate = largestCandidate(prepared);
  if (!candidate) return [prepared, stage];
  const largest = largestJobs.get(prepared) ?? withCandidate(prepared, candidate);
  largestJobs.set(prepared, largest);
  const own = largest.stages[prepared.stages.indexOf(stage)];
  return [largest, own ?? { ...stage, ...stageTensors(largest.graph, stage.stage) }];
}
