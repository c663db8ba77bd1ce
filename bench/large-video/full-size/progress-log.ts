// Evaluates the statuses that were read during a run: the time of each phase, how long the progress stood still, and how
// far the time left was from the truth. Pure.

import { groupBy } from '@thaw/common/data/group-by.ts';

export interface Reading {
  /** The time since the previous reading, or since the command started. */
  readonly seconds: number;
  readonly phase: string;
  /** What the terminal showed, without rates and times. */
  readonly text: string;
  /** The estimates for the phase and for the whole job; 0 if there was none. */
  readonly phaseSecondsLeft: number;
  readonly secondsLeft: number;
}

export interface MeasuredPhase {
  readonly name: string;
  readonly seconds: number;
  /** The longest time for which the text did not change, and that text. */
  readonly stillSeconds: number;
  readonly stillText: string;
  /** The largest relative errors of the estimates, after the phase's first tenth. Null if none was judged. */
  readonly phaseError: number | null;
  readonly jobError: number | null;
}

/** The interval between readings would dominate the error of a shorter time. */
const judgedSecondsMin = 60;

export function measuredPhases(readings: readonly Reading[]): MeasuredPhase[] {
  let elapsed = 0;
  const timed = readings.map((reading) => {
    elapsed += reading.seconds;
    return { ...reading, at: elapsed };
  });
  return [...groupBy(timed, ({ phase }) => phase)].map(([name, own]) => {
    const seconds = own.reduce((sum, one) => sum + one.seconds, 0);
    const end = own.at(-1)?.at ?? 0;
    const judged = own.filter(({ at }) => end - at <= 0.9 * seconds);
    return {
      name,
      seconds,
      ...longestStandstill(own),
      phaseError: largestError(judged.map(({ at, phaseSecondsLeft }) => [phaseSecondsLeft, end - at])),
      jobError: largestError(judged.map(({ at, secondsLeft }) => [secondsLeft, elapsed - at])),
    };
  });
}

function longestStandstill(readings: readonly Reading[]): Pick<MeasuredPhase, 'stillSeconds' | 'stillText'> {
  let longest = { stillSeconds: 0, stillText: '' };
  let stillSeconds = 0;
  for (const [i, { text, seconds }] of readings.entries()) {
    stillSeconds = seconds + (text === readings[i - 1]?.text ? stillSeconds : 0);
    if (stillSeconds > longest.stillSeconds) longest = { stillSeconds, stillText: text };
  }
  return longest;
}

function largestError(pairs: readonly (readonly [estimate: number, truth: number])[]): number | null {
  const errors = pairs
    .filter(([estimate, truth]) => estimate > 0 && truth >= judgedSecondsMin)
    .map(([estimate, truth]) => estimate / truth - 1);
  return errors.toSorted((a, b) => Math.abs(b) - Math.abs(a))[0] ?? null;
}
