// Adds up the loss and the metrics of an epoch in fixed point, so that all members and every resumed run agree on them.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { EpochWork, RoundOutcome } from './epoch-work.ts';

type Location = Pick<EpochWork, 'directive' | 'runtime'>;

/** Throws NonFinite if divergence makes a sum too large to be exact. */
export function addRound(location: Location, sums: EpochSums__Output, outcome: RoundOutcome): EpochSums__Output {
  const { round, reduced, metrics, applied, learningRate } = outcome;
  const stepsSkipped = sums.stepsSkipped + outcome.stepsSkipped;
  if (metrics === null) return { ...sums, learningRate, stepsSkipped };
  const stepsApplied = round.last - round.first + 1 - outcome.stepsSkipped;
  const values = { loss: reduced.loss, penalty: (applied?.penalty ?? 0) * stepsApplied, ...metrics };
  const totals = { ...sums.totals };
  for (const [name, value] of Object.entries(values)) {
    const total = (totals[name] ?? 0) + Math.round(value * fixedPointScale);
    if (!Number.isSafeInteger(total)) throw tooLarge(location, round.last, { name, total });
    totals[name] = total;
  }
  return { ...sums, count: sums.count + reduced.count, stepsSkipped, learningRate, totals };
}

/** False for a loss that addRound() rejects whatever the sums are. */
export function isSummable(loss: number): boolean {
  return Number.isSafeInteger(Math.round(loss * fixedPointScale));
}

function tooLarge({ runtime, directive }: Location, step: number, sum: { name: string; total: number }): ThawError {
  const value = sum.total / fixedPointScale;
  const found = Number.isFinite(value) ? `has diverged, and adds up to ${value.toPrecision(2)}` : `is ${value}`;
  return new ThawError(
    'NonFinite',
    `stage "${runtime.stage.name}", step ${step}: the ${sum.name} of this epoch ${found}`,
    { data: { stage: directive.stage, step } },
  );
}

/** Throws for an epoch without a single sample, which has no loss and no accuracy that could be reported. */
export function requireSamples({ directive, runtime }: Location, { count, stepsSkipped }: EpochSums__Output): void {
  if (count > 0) return;
  const { stage, epochFirstStep, lastStep: step } = directive;
  const steps = `stage "${runtime.stage.name}", steps ${epochFirstStep} to ${step}: all ${stepsSkipped} were skipped`;
  const data = { data: { stage, step } };
  if (runtime.onNonFinite === 'fail')
    throw new ThawError('TooManyBadSamples', `${steps}, because none of their samples could be read`, data);
  const reason = 'a loss or gradient contained NaN or infinity or no sample could be read';
  throw new ThawError('NonFinite', `${steps}, because ${reason}`, data);
}
