// Finds NaN and infinity in a step, and applies the job's `onNonFinite`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { StepResult } from '../collective/collective.ts';
import type { TrainingStage } from '../stage/training-stage.ts';
import { invalidStatistics } from '../state/batch-statistics.ts';
import type { EpochWork } from './epoch-work.ts';

const advice = 'a lower learningRate or gradientClip usually helps, and `onNonFinite: skipStep` skips such steps';
/** The share of an epoch's steps that `skipRare` may skip. */
const rareShareMax = 0.01;

/** A part of a step that is not finite: the loss, a tensor of the gradient, or a layer's statistics. */
interface NonFinitePart {
  readonly tensor?: string;
  readonly description: string;
}

export function nonFiniteParts(
  runtime: Pick<TrainingStage, 'layout' | 'statistics'>,
  { nonFinite, loss, statistics }: Pick<StepResult, 'nonFinite' | 'loss' | 'statistics'>,
): NonFinitePart[] {
  const gradients = nonFinite.map((entry) => {
    const tensor = runtime.layout.entries[entry]?.name ?? `tensor ${entry}`;
    return { tensor, description: `the gradient of ${tensor}` };
  });
  const measured = invalidStatistics(runtime.statistics.moved, statistics).map((path) => ({
    tensor: path,
    description: `the batch statistics of ${path}`,
  }));
  return [...gradients, ...measured, ...(Number.isFinite(loss) ? [] : [{ description: 'the loss' }])];
}

/** Whether a step with these parts is skipped. Throws NonFinite instead if the job skips no steps. */
export function isSkipped(
  { runtime, directive: { stage } }: Pick<EpochWork, 'runtime' | 'directive'>,
  step: number,
  [first, ...others]: readonly NonFinitePart[],
): boolean {
  if (first === undefined) return false;
  if (runtime.onNonFinite !== 'fail') return true;
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  throw new ThawError(
    'NonFinite',
    `stage "${runtime.stage.name}", step ${step}: found NaN or infinity in ${first.description}${more}; ${advice}`,
    { data: { stage, step, tensor: first.tensor } },
  );
}

/** Throws NonFinite if the epoch has skipped more steps than `skipRare` allows. All members have the same count. */
export function requireRareSkips(
  { runtime, directive: { stage, epochFirstStep, lastStep } }: Pick<EpochWork, 'runtime' | 'directive'>,
  step: number,
  stepsSkipped: number,
): void {
  const skipsMax = Math.max(1, Math.floor(rareShareMax * (lastStep - epochFirstStep + 1)));
  if (runtime.onNonFinite !== 'skipRare' || stepsSkipped <= skipsMax) return;
  throw new ThawError(
    'NonFinite',
    `stage "${runtime.stage.name}", step ${step}: found NaN or infinity, and ${stepsSkipped} skipped steps in this ` +
      `epoch; expected at most ${skipsMax}; ${advice}`,
    { data: { stage, step } },
  );
}

export function isNonFiniteError(thrown: unknown): boolean {
  return thrown instanceof ThawError && thrown.code === 'NonFinite';
}
