// Builds the announcement that a member sends before its quantized gradients. It contains fixed-point sums over the
// member's shards, each rounded before it is added, and the maximum gradient magnitudes over individual shards. The
// totals are therefore independent of which member computes which shard.

import { createHash } from 'node:crypto';
import { type Announcement, addFixedPoint, sumVectors, toFixedPoint } from '@thaw/common/wire/frames/announcement.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { OpenOptions, StepContribution } from './collective.ts';
import { maximaOf } from './core/gradient-sum.ts';

/** Fields that are constant across all announcements of an open collective. */
export interface Announcer {
  /** Digest of the names and shapes of the stage's trainable tensors. */
  readonly tensorSet: string;
  /** Machine ID. Members with the same nonzero ID can read each other's shared memory. */
  readonly machine: bigint;
}

/** Identifies a set of tensors: hex sha256 of their names, shapes and offsets. */
export function tensorSetOf({ entries }: TensorLayout): string {
  return createHash('sha256').update(JSON.stringify(entries)).digest('hex');
}

/** Builds the announcement for a broadcast. Its magnitude is only a flag for whether this member has data to send. */
export function broadcastAnnouncement({ tensorSet, machine }: Announcer, isSender: boolean): Announcement {
  const nothing = { acknowledgedSyncPoint: 0, count: 0n, weight: 0n, loss: 0n };
  return { ...nothing, tensorSet, machine, maxima: Uint32Array.of(isSender ? 1 : 0), statistics: new BigInt64Array(0) };
}

/** Builds the announcement for a step. `gradients` has one vector per local shard, in layout order. */
export function announcementOf(
  { layout, tensorSet, machine }: Announcer & Pick<OpenOptions, 'layout'>,
  gradients: readonly Float32Array[],
  { shards, summed, acknowledgedSyncPoint }: Omit<StepContribution, 'step'>,
): Announcement {
  const sum = (field: 'weight' | 'loss'): bigint =>
    shards.reduce((total, shard) => addFixedPoint(total, toFixedPoint(shard[field])), 0n);
  const ofShards = sumVectors(shards.map((shard) => shard.statistics ?? new BigInt64Array(0)));
  const statistics = new BigInt64Array(ofShards.length + (summed?.statistics.length ?? 0));
  statistics.set(ofShards);
  if (summed) statistics.set(summed.statistics, ofShards.length);
  return {
    acknowledgedSyncPoint,
    count: shards.reduce((total, { count }) => total + BigInt(count), 0n),
    weight: sum('weight'),
    loss: sum('loss'),
    tensorSet,
    machine,
    maxima: summed?.maxima ?? maximaOf(layout, gradients),
    statistics,
  };
}
