// Deduplicates unreadable samples, which recur in every epoch, view and process. The set is bounded; a job fails long
// before it reaches the limit.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { SkippedSamples } from '@thaw/proto/gen/thaw/v1/SkippedSamples.ts';

const samplesMax = 1_000_000;

type Samples = BadSamples__Output['samples'];

export interface SeenSamples {
  /** Returns the samples that were not seen before. Unavailable ones are skipped from `step` on. */
  firstSeen(samples: Samples, step?: number): Samples;
  all(): Samples;
  /** The samples whose objects are unavailable now. */
  unavailable(): Samples;
  /** Records that the objects of these samples are readable again. */
  recover(samples: Samples, step: number): void;
  /** Whether a known sample has recovered or become unavailable since the last call. */
  takeChange(): 'recovered' | 'unavailable' | null;
  /** The unavailable samples, which every directive lists; null if there never were any. */
  skipped(): SkippedSamples | null;
}

/** `before`: samples that were encountered in an earlier run of the job. `term` is this coordinator's. */
export function createSeenSamples(before: Samples = [], term = 0): SeenSamples {
  const seen = new Map<string, Samples[number]>();
  const unavailable = new Map<string, Samples[number]>();
  let recoveries = 0;
  let change: ReturnType<SeenSamples['takeChange']> = null;
  const firstSeen: SeenSamples['firstSeen'] = (samples, step = 1) =>
    samples.flatMap(({ split, id, reason, index, skippedFromStep = step }) => {
      const key = sampleKey({ split, id });
      const known = seen.get(key);
      // A video with one corrupt view may be deleted later, and one that has recovered may turn out to be corrupt.
      const hasRelapsed = known?.recoveredAtStep !== undefined;
      const hasBecomeUnavailable = index !== undefined && !unavailable.has(key);
      if (known ? !hasBecomeUnavailable && !hasRelapsed : seen.size >= samplesMax) return [];
      const sample = { split, id, reason, ...(hasBecomeUnavailable && { index, skippedFromStep }) };
      seen.set(key, sample);
      if (hasBecomeUnavailable) unavailable.set(key, sample);
      if (hasRelapsed) change ??= 'unavailable';
      return known ? [] : [sample];
    });
  const recover: SeenSamples['recover'] = (samples, step) => {
    for (const sample of samples) {
      unavailable.delete(sampleKey(sample));
      seen.set(sampleKey(sample), { ...sample, recoveredAtStep: step });
      recoveries += 1;
      change = 'recovered';
    }
  };
  for (const sample of before) {
    if (sample.recoveredAtStep === undefined) firstSeen([sample]);
    else recover([sample], sample.recoveredAtStep);
  }
  change = null;
  return {
    firstSeen,
    recover,
    all: () => [...seen.values()],
    unavailable: () => [...unavailable.values()],
    takeChange() {
      const taken = change;
      change = null;
      return taken;
    },
    skipped() {
      if (unavailable.size + recoveries === 0) return null;
      const splits = Array.from(
        groupBy([...unavailable.values()], ({ split }) => split),
        ([name, samples]) => ({ name, indices: samples.flatMap(({ index }) => index ?? []) }),
      );
      return { splits, ...(recoveries > 0 && { recovery: `${term}.${recoveries}` }) };
    },
  };
}

export function sampleKey({ split, id }: Pick<Samples[number], 'split' | 'id'>): string {
  return `${split}/${id}`;
}
