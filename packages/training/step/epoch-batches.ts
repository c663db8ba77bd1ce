// Builds a member's micro-batches for an epoch: each local shard's samples per step, with features, labels and weights,
// and mixup or CutMix if configured. A micro-batch depends only on the job, the step and the shard.

import { epochOrder, microBatchRows, viewOf } from '@thaw/common/data/epoch-order.ts';
import type { Label } from '@thaw/common/labels/label.ts';
import type { MicroBatch, ShardWork } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import type { SampleRef } from '../cache/level.ts';
import type { Upcoming } from '../cache/read-ahead.ts';
import { batchOf, prepareBatches } from '../stage/batch-source.ts';
import type { JobContext } from '../stage/job-context.ts';
import { microBatchOf, weightsOf } from '../stage/micro-batch.ts';
import type { StageRuntime } from '../stage/stage-runtime.ts';
import { trainRefs } from '../stage/train-refs.ts';
import { type Mix, mixOf, mixRows, partnersOf } from './mix.ts';
import { type MixedRows, mixedInput } from './mixed-input.ts';

export interface EpochBatches {
  /** Samples whose features a step reads from the cache: all but those of micro-batches that are mixed at the input. */
  cached(step: number): SampleRef[];
  /** Loads a step's cached features, and starts to load the `upcoming` samples. */
  prepare(step: number, upcoming: Upcoming): Promise<void>;
  /** Builds a shard's micro-batch. The step must be prepared first. */
  make(step: number, shard: number): Promise<ShardWork>;
}

export interface EpochBatchesOptions {
  readonly directive: Train__Output;
  readonly context: JobContext;
  readonly runtime: StageRuntime;
}

export function epochBatches(options: EpochBatchesOptions, shards: readonly number[]): EpochBatches {
  const { directive, context, runtime } = options;
  const { train } = context.job;
  const refsOf = new Map(shards.map((shard) => [shard, shardRefs(options, shard)]));
  const refsAt = (step: number, shard: number): SampleRef[] =>
    refsOf.get(shard)?.(step - directive.epochFirstStep) ?? [];
  const input = mixedInput({
    program: runtime.program,
    loadBlock: runtime.loadBlock,
    interruptible: runtime.interruptible,
    blockSize: blockSizeOf(context.graph),
    grids: runtime.grids.input,
    takesSamples: runtime.takesSamples,
  });

  /** Samples of the micro-batch after this one, when it is mixed at the input; else none. */
  const upcoming = (step: number, shard: number): SampleRef[] => {
    const at = shards.indexOf(shard) + 1;
    const next = at < shards.length ? { step, shard: shards[at] as number } : { step: step + 1, shard: shards[0] ?? 0 };
    return next.step <= directive.lastStep && mixOf(train, next)?.at === 'pixels' ? refsAt(next.step, next.shard) : [];
  };

  const rowsOf = async (step: number, shard: number, mix: Mix | null): Promise<MixedRows> => {
    const mixKey = { step, shard };
    const refs = refsAt(step, shard);
    const rows = runtime.stage.microBatch;
    const drawPartners = (present: readonly boolean[]): Int32Array => partnersOf(train, mixKey, present);
    if (mix?.at === 'pixels') {
      return input.rows(refs, { mix, partnersOf: drawPartners, rows, upcoming: upcoming(step, shard) });
    }
    if (!mix) return { ...batchOf(runtime.features, refs, rows), partners: Int32Array.from(refs.keys()), share: 1 };
    const { features, present } = runtime.features.rows(refs, rows);
    const partners = drawPartners(present);
    const share = mixRows(features, features.length / rows, { mix, partners, grids: runtime.grids.boundary });
    return { features, present, partners, share };
  };

  const cached = (step: number): SampleRef[] =>
    shards.flatMap((shard) => (mixOf(train, { step, shard })?.at === 'pixels' ? [] : refsAt(step, shard)));
  return {
    cached,
    prepare(step, later) {
      // Mixing needs the features in host memory.
      const isMixed = shards.some((shard) => mixOf(train, { step, shard }) !== null);
      return isMixed
        ? runtime.features.prepare(cached(step), later)
        : prepareBatches(runtime.features, cached(step), later);
    },
    async make(step, shard) {
      const mix = mixOf(train, { step, shard });
      const rows = await rowsOf(step, shard, mix);
      const count = rows.present.filter(Boolean).length;
      const batch = assembleMicroBatch(options, refsAt(step, shard), { ...rows, isMixed: mix !== null });
      return { shard, batch, count };
    },
  };
}

/** The samples of one shard's micro-batches, by step within the epoch. */
function shardRefs({ context, directive, runtime }: EpochBatchesOptions, shard: number) {
  const { job, shards } = context;
  const rows = shards[shard] as Uint32Array;
  const order = epochOrder({ seed: job.train.seed, epoch: directive.epoch, shard, rows });
  const view = viewOf(directive.epoch, runtime.stage.views ?? job.data.views);
  const refsOf = trainRefs(context);
  return (stepInEpoch: number): SampleRef[] => {
    const batchRows = microBatchRows({ order, stepInEpoch, stepsPerEpoch: runtime.stepsPerEpoch });
    return refsOf(batchRows, view);
  };
}

/** Assembles a micro-batch. A mixed sample's weight is the mixture of its two class weights. */
function assembleMicroBatch(
  { context, runtime, directive }: EpochBatchesOptions,
  refs: readonly SampleRef[],
  { features, present, partners, share, isMixed }: MixedRows & { readonly isMixed: boolean },
): MicroBatch {
  const { microBatch } = runtime.stage;
  const weightOf = weightsOf(context);
  const rows = { refs, present, features, microBatch, epoch: directive.epoch };
  const batch = microBatchOf(context, rows, weightOf);
  if (!isMixed) return batch;
  const { labels } = batch;
  const partnerLabels = Array.from(labels, (label, row) => labels[partners[row] ?? row] ?? label);
  const weights = Float32Array.from(labels, (label: Label, row) =>
    present[row] ? share * weightOf(label) + (1 - share) * weightOf(partnerLabels[row] as Label) : 0,
  );
  return { ...batch, weights, mixed: { labels: partnerLabels, share } };
}
