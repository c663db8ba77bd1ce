// Merges the shards of a head stage into as few micro-batches as fit, at the same batch size (ADR 52). The choice affects
// the weights, so it depends neither on the trainers nor on their device. Pure.

import { nominalSize } from '@thaw/common/data/size-factor.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { stepMacs } from '@thaw/models/mac-count.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { outputsOf } from './activation-sizes.ts';
import { mixesInput } from './mixing.ts';
import { sampleCounts } from './plan-job.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { cachedSamples, viewsUsed } from './trainer-needs.ts';

/** A micro-batch's features and layer outputs, in float32. A CPU trainer has room for them too. */
const batchBytesMax = 2 ** 30;
/** A GPU computes this about as long as the host launches it. More would gain it little, and would leave CPU trainers idle. */
const batchMacsMax = 2e11;
/** A shard's features must fit in the default disk cache of the one trainer that reads them. */
const shardBytesMax = 32 * 2 ** 30;

type Planned = Pick<PreparedJob, 'job' | 'graph' | 'manifest'>;

/** A stage that is merged already stays as it is, because a resumed run passes through the rules again. */
export function withMergedShards({ job, graph, manifest }: Planned, planned: PreparedStage): ResolvedStage {
  const { stage, plan, partition, trainable, statistics } = planned;
  const { shards, microBatch } = stage;
  // Local steps and batch statistics depend on the shard, and mixed inputs pass through the backbone.
  if (!shards || localStepsOf(stage) > 1 || statistics.moved.length > 0 || mixesInput(job)) return stage;
  const sampleBytes = 4 * (partition.boundaryFloats + outputsOf(graph, partition.suffix));
  const sampleMacs = stepMacs(graph, partition, new Set(trainable.map(({ name }) => name)));
  const samples = cachedSamples({ job, plan: { samples: sampleCounts(manifest) } }, viewsUsed({ job }, plan), stage);
  const batch = shards * microBatch;
  const shardsMin = Math.max(
    (batch * sampleBytes) / batchBytesMax,
    (batch * sampleMacs) / batchMacsMax,
    (nominalSize(samples) * sampleBytesAt(graph, partition)) / shardBytesMax,
  );
  const counts = Array.from({ length: shards }, (_, i) => i + 1);
  const merged = counts.find((count) => count >= shardsMin && shards % count === 0) ?? shards;
  return { ...stage, shards: merged, microBatch: batch / merged };
}
