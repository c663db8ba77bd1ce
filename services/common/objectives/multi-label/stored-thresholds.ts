// The file thresholds.json: from which probability on each label counts, for `thaw predict` and for other programs that
// use the model.

import { z } from 'zod';

export const storedThresholdsVersion = 1;

export const storedThresholdsSchema = z.object({
  version: z.number(),
  /** The lowest probability that counts, by the label's name. */
  thresholds: z.record(z.string(), z.number().min(0).max(1)),
});

type StoredThresholds = z.infer<typeof storedThresholdsSchema>;

export function storedThresholds(thresholds: readonly number[], names: readonly string[]): StoredThresholds {
  const named = Object.fromEntries(names.map((name, label) => [name, thresholds[label] as number]));
  return { version: storedThresholdsVersion, thresholds: named };
}
