// `batchNorm: adapt`: re-estimates the statistics of frozen batch normalization layers with one forward pass over the
// training set. Each shard processes its samples in all augmented views, in evenly sized blocks in a fixed order. The
// statistics are all-reduced, so they do not depend on the number of trainers. They replace the layers' running
// statistics.

import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import type { EngineModel, MomentsProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { followingMax } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import type { ShardContribution } from '../collective/collective.ts';
import type { JobContext } from '../stage/job-context.ts';
import { trainRefs } from '../stage/train-refs.ts';
import { invalidStatistics, pooledMoments, type StatisticsRule, shardStatistics } from '../state/batch-statistics.ts';
import { ownedShards } from './epoch-work.ts';
import type { MeasureWork } from './feature-statistics.ts';

export interface AdaptWork extends MeasureWork {
  readonly model: EngineModel;
}

/**
 * Measures mean and variance of every adapted layer, in the layout's order. The exchange counts as the step before the
 * stage.
 */
export async function adaptStatistics(work: AdaptWork): Promise<Float64Array> {
  const { directive, collective, link, model, runtime, context } = work;
  const { adapted } = runtime.statistics;
  const rule = adaptRule(context, adapted);
  const program = model.momentsProgram({ statistics: adapted, blockSize: blockSizeOf(context.graph) });
  const shards = ownedShards(work);
  const step = directive.firstStep - 1;
  const blocks = shards.map((shard) => shardBlocks(work, shard));
  link.board.enter('features', blocks.flat(2).length);
  const contributions: ShardContribution[] = [];
  try {
    for (const [i, shard] of shards.entries()) {
      const measured = await measureShard(work, { program, rule, blocks: blocks[i] as SampleRef[][] });
      contributions.push({ shard, gradient: null, weight: measured.count, loss: 0, ...measured });
    }
  } finally {
    program.dispose();
  }
  link.board.enter('exchange');
  const result = await link.interruptible(
    collective.exchange({ step, acknowledgedSyncPoint: 0, shards: contributions }),
  );
  const where = `stage "${runtime.stage.name}", adapting batch normalization`;
  const data = { stage: directive.stage, step: directive.firstStep };
  if (result.count === 0) throw new ThawError('TooManyBadSamples', `${where}: no sample could be read`, { data });
  const [invalid] = invalidStatistics(adapted, result.statistics);
  if (invalid !== undefined) {
    throw new ThawError('NonFinite', `${where}: the statistics of ${invalid} contain NaN or infinity`, { data });
  }
  return pooledMoments(rule, result.statistics, result.count);
}

/**
 * Centers the shards' sums on the source model's statistics. These are the same on every member, even one whose earlier
 * pass was interrupted.
 */
function adaptRule(
  { source, manifest, job, graph, shards }: JobContext,
  layout: StatisticsRule['layout'],
): StatisticsRule {
  const { views } = job.data;
  const blocks = shards.reduce((sum, { length }) => sum + Math.ceil((length * views) / blockSizeOf(graph)), 0);
  return {
    layout,
    reference: source,
    samplesMax: manifest.sets.train.ids.length * views,
    contributionsMax: blocks,
  };
}

/**
 * The shard's samples in all views, in the order of the epoch, in blocks of even size: classes are mixed and no block
 * is short.
 */
function shardBlocks({ context, directive }: AdaptWork, shard: number): SampleRef[][] {
  const { job, shards } = context;
  const order = epochOrder({ seed: job.train.seed, epoch: directive.epoch, shard, rows: shards[shard] as Uint32Array });
  const refsOf = trainRefs(context);
  const refs = Array.from({ length: job.data.views }, (_, view) => refsOf(order, view)).flat();
  const count = Math.ceil(refs.length / blockSizeOf(context.graph));
  const start = (block: number): number => Math.floor((block * refs.length) / count);
  return Array.from({ length: count }, (_, block) => refs.slice(start(block), start(block + 1)));
}

async function measureShard(
  { link, revision, runtime, context }: AdaptWork,
  { program, rule, blocks }: { program: MomentsProgram; rule: StatisticsRule; blocks: readonly SampleRef[][] },
): Promise<{ count: number; statistics: BigInt64Array }> {
  let statistics: BigInt64Array = new BigInt64Array(runtime.statistics.adapted.length);
  let count = 0;
  for (const [i, refs] of blocks.entries()) {
    const following = blocks.slice(i + 1, i + 1 + followingMax / blockSizeOf(context.graph)).flat();
    const { input, present } = await link.interruptible(runtime.loadBlock(refs, following));
    link.check(revision);
    const samples = present.filter(Boolean).length;
    link.board.tick(refs.length);
    if (samples === 0) continue;
    const moments = program.moments(input, present);
    statistics = sumVectors([statistics, shardStatistics(rule, moments, samples)]);
    count += samples;
  }
  return { count, statistics };
}
