// Accumulates a test's totals a second time, in random groups of independent units, for confidence-intervals.ts. The
// groups depend only on the split, so their sums do not depend on the number of trainers.

import type { ChunkedVideo } from '@thaw/common/data/manifest.ts';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import type { Jackknife__Output } from '@thaw/proto/gen/thaw/v1/Jackknife.ts';
import { jackknifeGroupsMax } from '../evaluation/evaluation-sums.ts';
import { newTally, type Tally } from '../evaluation/totals.ts';
import type { Accumulator, EvaluatedSample, EvaluatedVideo } from './objective.ts';

/** A larger split estimates its variance from a random subset, which bounds the time and the message size. */
export const jackknifeUnitsMax = 1500;

export interface JackknifeTally {
  add(evaluated: EvaluatedSample): void;
  addVideo(video: EvaluatedVideo): void;
  totals(): Jackknife__Output;
}

interface TestedSplit {
  readonly samples: number;
  /** If present, a unit is a video instead of a sample. */
  readonly videos?: readonly Pick<ChunkedVideo, 'rows'>[] | undefined;
}

export function jackknifeTally({ samples, videos }: TestedSplit, newAccumulator: () => Accumulator): JackknifeTally {
  const units = videos?.length ?? samples;
  const groupByRow = new Map<number, number>();
  const chosen = permutation(keyedStream(0, 'split', 'jackknife'), units).subarray(0, jackknifeUnitsMax);
  for (const [i, unit] of chosen.entries()) {
    for (const row of videos?.[unit]?.rows ?? [unit]) groupByRow.set(row, i % jackknifeGroupsMax);
  }
  const groups = new Map<number, { readonly tally: Tally; readonly accumulator: Accumulator; count: number }>();
  const groupOf = (row: number) => {
    const number = groupByRow.get(row);
    if (number === undefined) return undefined;
    const group = groups.get(number) ?? { tally: newTally(), accumulator: newAccumulator(), count: 0 };
    groups.set(number, group);
    return group;
  };
  return {
    addVideo(video) {
      const group = groupOf(video.rows[0] as number);
      group?.accumulator.addVideo?.(group.tally, video);
    },
    add(evaluated) {
      const { sample, label, loss } = evaluated;
      // All windows of a question belong to the group of the first.
      const window = typeof label === 'object' && 'window' in label ? (label.window?.index ?? 0) : 0;
      const group = groupOf(sample - window);
      if (!group) return;
      group.count += 1;
      group.tally.add('loss', loss);
      group.accumulator.add(group.tally, evaluated);
    },
    totals: () => ({
      units,
      groups: Array.from(groups, ([part, { tally, accumulator, count }]) => {
        const { sums, counts } = tally.totals();
        return { part, count, badSamples: 0, sums, counts: { ...counts, ...accumulator.counts() }, kept: {} };
      }),
    }),
  };
}
