// Deduplicates unreadable samples, which recur in every epoch, view and process. The set is bounded; a job fails long
// before it reaches the limit.

import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { SkippedSamples } from '@thaw/proto/gen/thaw/v1/SkippedSamples.ts';

const samplesMax = 1_000_000;

type Samples = BadSamples__Output['samples'];

export interface SeenSamples {
  /** Returns the samples that were not seen before. Unavailable ones are skipped from `step` on. */
  firstSeen(samples: Samples, step?: number): Samples;
  all(): Samples;
  /** The unavailable samples, which every directive lists; null if there are none. */
  skipped(): SkippedSamples | null;
}

/** `before`: samples that were encountered in an earlier run of the job. */
export function createSeenSamples(before: Samples = []): SeenSamples {
  const seen = new Map<string, Samples[number]>();
  const skipped = new Map<string, number[]>();
  const firstSeen: SeenSamples['firstSeen'] = (samples, step = 1) =>
    samples.flatMap(({ split, id, reason, index, skippedFromStep = step }) => {
      const key = `${split}/${id}`;
      const known = seen.get(key);
      // A video with one corrupt view may be deleted later.
      const hasBecomeUnavailable = index !== undefined && known?.index === undefined;
      if ((known && !hasBecomeUnavailable) || seen.size >= samplesMax) return [];
      const sample = { split, id, reason, ...(hasBecomeUnavailable && { index, skippedFromStep }) };
      seen.set(key, sample);
      if (hasBecomeUnavailable)
        skipped
          .set(split, skipped.get(split) ?? [])
          .get(split)
          ?.push(index);
      return known ? [] : [sample];
    });
  firstSeen(before);
  return {
    firstSeen,
    all: () => [...seen.values()],
    skipped: () =>
      skipped.size > 0 ? { splits: Array.from(skipped, ([name, indices]) => ({ name, indices })) } : null,
  };
}
