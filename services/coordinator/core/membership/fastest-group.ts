// Chooses the size of a stage's trainer group from measured step times. A size that the model favors is tried, and is
// given up again if it measures slower.

import { plural } from '@thaw/common/text/number-text.ts';
import { type ScalingLimits, type StepBeat, type Steps, stepModel } from './scale-advice.ts';

export interface GroupChoice {
  readonly trainers: number;
  readonly reason: string;
}

/** A change must save this fraction of a step, which exceeds the noise of the measurements. */
const gainShareMin = 0.1;
/** A change must also save this much of the stage. Trying a new size can lose time, so it has to promise more. */
const savedSecondsMin = { measured: 3, modeled: 30 };

/** Returns a faster size within the limits, or null. `beats` has one heartbeat for each current member. */
export function fasterGroup(
  beats: readonly StepBeat[],
  { min, max, isOneMachine }: Omit<ScalingLimits, 'startSeconds'>,
  steps: Steps,
): GroupChoice | null {
  const secondsWith = stepModel(beats, steps, isOneMachine);
  const current = secondsWith(beats.length);
  const pays = (trainers: number): boolean => {
    const saved = current - secondsWith(trainers);
    return (
      saved >= gainShareMin * current &&
      saved * steps.left >= savedSecondsMin[steps.tried.has(trainers) ? 'measured' : 'modeled']
    );
  };
  // The model is wrong about growth if a group has measured no faster than a smaller one, so no other large one is tried.
  const hasFailedToGrow = [...steps.tried].some(([size, seconds]) =>
    size > beats.length ? seconds >= current : size < beats.length && seconds <= current,
  );
  const [trainers] = Array.from({ length: max - min + 1 }, (_, i) => min + i)
    .filter((size) => pays(size) && (steps.tried.has(size) || size < beats.length || !hasFailedToGrow))
    .sort((a, b) => secondsWith(a) - secondsWith(b));
  if (trainers === undefined) return null;
  const timeOn = (size: number): string =>
    `${Number((1000 * secondsWith(size)).toPrecision(3))} ms on ${plural(size, 'trainer')}`;
  const expected = steps.tried.has(trainers) ? '' : 'an estimated ';
  return { trainers, reason: `a step of this stage takes ${timeOn(beats.length)}, and ${expected}${timeOn(trainers)}` };
}
