// The totals of a step, which follow from the members' announcements alone.

import { type Announcement, addFixedPoint, fromFixedPoint, sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import type { Scale } from './scale.ts';

export interface Outcome {
  readonly step: number;
  readonly exponents: Int32Array;
  readonly nonFinite: readonly number[];
  readonly weight: number;
  readonly count: number;
  readonly loss: number;
  readonly statistics: BigInt64Array;
  /** The highest sync point that every member has acknowledged. */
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
