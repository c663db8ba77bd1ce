// The schema of thresholds.json, which stores each label's decision threshold, or the model's confidence threshold, for
// `thaw predict` and other programs.

import { z } from 'zod';

export const storedThresholdsVersion = 1;

export const storedThresholdsSchema = z.object({
  version: z.number(),
  /** The minimum probability for a positive prediction, by label name. */
  thresholds: z.record(z.string(), z.number().min(0).max(1)),
});

export const storedConfidenceSchema = z.object({ version: z.number(), confidence: z.number().min(0).max(1) });

type StoredThresholds = z.infer<typeof storedThresholdsSchema>;

export function storedThresholds(thresholds: readonly number[], names: readonly string[]): StoredThresholds {
  const named = Object.fromEntries(names.map((name, label) => [name, thresholds[label] as number]));
  return { version: storedThresholdsVersion, thresholds: named };
}
