// Deduplicates unreadable samples, which recur in every epoch, view and process. The set is bounded; a job fails long
// before it reaches the limit.

import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';

const samplesMax = 1_000_000;

type Samples = BadSamples__Output['samples'];

export interface SeenSamples {
  /** Returns the samples that were not seen before. */
  firstSeen(samples: Samples): Samples;
  all(): Samples;
}

/** `before`: samples that were encountered in an earlier run of the job. */
export function createSeenSamples(before: Samples = []): SeenSamples {
  const seen = new Map<string, Samples[number]>();
  const firstSeen = (samples: Samples): Samples =>
    samples.filter((sample) => {
      const key = `${sample.split}/${sample.id}`;
      if (seen.has(key) || seen.size >= samplesMax) return false;
      seen.set(key, sample);
      return true;
    });
  firstSeen(before);
  return { firstSeen, all: () => [...seen.values()] };
}
