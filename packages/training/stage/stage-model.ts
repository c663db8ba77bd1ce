// The model and the shards of a stage. The model differs from the job's planned one after a head search, and in a stage that
// skips the adapters. All variants share the engine's weights.

import { shardTrainSet } from '@thaw/common/data/shards.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import { stageGraph } from '@thaw/graph/stages/stage-parts.ts';
import { chosenModel, seededWeights } from '@thaw/job/chosen-model.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { JobContext } from './job-context.ts';

export interface JobModel {
  readonly context: JobContext;
  readonly model: EngineModel;
}

/** Sharding hashes every sample's ID, so the shards of each stage are kept, by its name. */
const shardsOfStages = new WeakMap<JobContext['shards'], Map<string, JobContext['shards']>>();

export function stageModel({ context: whole, model }: JobModel, stage: ResolvedStage): JobModel {
  const context = withStageShards(whole, stage);
  if (!stage.skipsAdapters) return { context, model };
  const graph = stageGraph(context.graph, stage);
  return { context: { ...context, graph }, model: model.onGraph(graph) };
}

function withStageShards(context: JobContext, stage: ResolvedStage): JobContext {
  const { manifest, shards: all } = context;
  const { name, sampleLimit, shards: count = all.length } = stage;
  if (!sampleLimit && count === all.length) return context;
  const known = shardsOfStages.get(all) ?? new Map<string, JobContext['shards']>();
  const shards = known.get(name) ?? shardTrainSet(manifest, count, sampleLimit?.train);
  shardsOfStages.set(all, known.set(name, shards));
  return { ...context, shards };
}

/** Replaces the head's weights in the engine, so the planned model can no longer run. */
export function adoptHead({ context, model }: JobModel, head: HeadCandidate): JobModel {
  const { job, graph } = chosenModel(context, head);
  const initial = seededWeights({ job, graph });
  model.writeWeights(initial);
  const source = new Map([...context.source, ...initial]);
  return { context: { ...context, job, graph, source }, model: model.onGraph(graph) };
}
