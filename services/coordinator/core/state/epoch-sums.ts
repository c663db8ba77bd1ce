// Converts epoch sums that earlier versions stored into the current form.

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';

interface SumsByField {
  readonly lossSum: number;
  readonly penaltySum: number;
  readonly count: number;
  readonly correct: number;
  readonly stepsSkipped: number;
  readonly learningRate: number;
}

/** Reviver for JSON.parse: job states up to version 8 and checkpoints of version 1 have one field for each metric. */
export function reviveSums(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !('lossSum' in value)) return value;
  const { lossSum: loss, penaltySum: penalty, correct, ...others } = value as SumsByField;
  return { ...others, totals: { loss, penalty, correct: correct * fixedPointScale } } satisfies EpochSums__Output;
}
