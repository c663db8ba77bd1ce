// The totals of a step, which follow from the members' announcements alone.

import { type Announcement, addFixedPoint, fromFixedPoint, sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import type { Scale } from './scale.ts';

export interface Outcome {
  readonly step: number;
  /** An exponent for each tensor of the layout: gradient sum = sums x 2^-exponent. */
  readonly exponents: Int32Array;
  /** The divisor of the gradient sum. If it is 0, the update is skipped. */
  readonly weight: number;
  readonly count: number;
  readonly loss: number;
  /** Statistics summed over all shards; an element is notANumber if any shard's value was. */
  readonly statistics: BigInt64Array;
  /**
   * Indices into layout.entries of tensors with NaN or infinity on any member. If there are any, all members skip the
   * update.
   */
  readonly nonFinite: readonly number[];
  /** The highest sync point that every member has acknowledged; the same on all of them. */
  readonly acknowledgedSyncPoint: number;
}

export function outcomeOf(step: number, scale: Scale, announcements: readonly Announcement[]): Outcome {
  const sum = (field: 'weight' | 'loss'): number =>
    fromFixedPoint(announcements.reduce((total, announcement) => addFixedPoint(total, announcement[field]), 0n));
  return {
    step,
    exponents: scale.exponents,
    nonFinite: scale.nonFinite,
    weight: sum('weight'),
    count: Number(announcements.reduce((total, { count }) => total + count, 0n)),
    loss: sum('loss'),
    statistics: sumVectors(announcements.map(({ statistics }) => statistics).filter(({ length }) => length > 0)),
    acknowledgedSyncPoint: Math.min(...announcements.map(({ acknowledgedSyncPoint }) => acknowledgedSyncPoint)),
  };
}
