// Measures a job's speed from the heartbeats of the last minute. Times are on each trainer's own
// clock, so a delayed heartbeat distorts nothing.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { Resource } from '@thaw/results/outlook.ts';

/** On a GPU whose busy time is measured, `compute` becomes `gpu` or `host`. */
export type Limit = Resource | 'gpu' | 'host';

/** A value of 0 is not measured yet. */
export interface Pace {
  /** The mean throughput of one trainer in the extraction pass, and the compute time of a row, without waits. */
  readonly rowsPerSecond: number;
  readonly computeSecondsPerRow: number;
  /** The mean step time of the current trainer group. */
  readonly stepSeconds: number;
  /** The time since the last step. */
  readonly secondsInStep: number;
  /** What limits the trainer that the others wait for. */
  readonly limit: Limit | null;
  /** The expected speedup of the pass with twice the trainers, from 1 to 2. */
  readonly passDoubling: number;
}

export const noPace: Pace = {
  rowsPerSecond: 0,
  computeSecondsPerRow: 0,
  stepSeconds: 0,
  secondsInStep: 0,
  limit: null,
  passDoubling: 2,
};

export interface Reading extends Pick<Heartbeat__Output, 'step' | 'stepSeconds' | 'generation' | 'phase'> {
  readonly clock: number;
  readonly rows: number;
  readonly computedRows: number;
  readonly seconds: Readonly<Record<string, number>>;
  readonly gpuBusySeconds?: number | undefined;
}

/** One trainer's recent heartbeats within one operation. */
export interface History {
  readonly recent: readonly Reading[];
  /** The heartbeats that showed new rows. A rate between these does not depend on how long a block takes. */
  readonly advances: readonly Reading[];
}

const windowSeconds = 60;
/** Slow blocks stretch the window to this many advances. */
const advancesMin = 5;

export function nextHistory(before: History | undefined, beat: Heartbeat__Output): History {
  const { recent, advances } = before ?? { recent: [], advances: [] };
  const { usage, step, stepSeconds, generation, phase, bucketProblem } = beat;
  if (!usage) return { recent, advances };
  const { rows, computedRows, resourceSeconds: seconds, gpuBusySeconds } = usage;
  const reading: Reading = {
    clock: sumOf(Object.values(seconds)),
    rows,
    computedRows,
    seconds,
    gpuBusySeconds,
    step,
    stepSeconds,
    generation,
    phase,
  };
  const isRecent = ({ clock }: Reading): boolean => clock >= reading.clock - windowSeconds;
  const all = rows > (recent.at(-1)?.rows ?? rows) ? [...advances, reading] : advances;
  return {
    recent: [...recent.filter(isRecent), reading],
    // An outage says nothing about the speed after it.
    advances: bucketProblem ? [] : all.filter((one, i) => isRecent(one) || i >= all.length - advancesMin),
  };
}

export interface PassRate extends Pick<Pace, 'rowsPerSecond' | 'computeSecondsPerRow'> {
  /** The age of the oldest heartbeat that the rate depends on. */
  readonly ageSeconds: number;
}

/** Null until a trainer has advanced twice. */
export function passRate(histories: readonly History[]): PassRate | null {
  const spans = histories.flatMap(({ advances, recent }) => {
    const [first, last] = [advances[0], advances.at(-1)];
    if (!first || !last || last.clock <= first.clock) return [];
    const [rows, computed] = [last.rows - first.rows, last.computedRows - first.computedRows];
    const age = (recent.at(-1) ?? last).clock - first.clock;
    return [{ rows, computed, compute: spent(first, last, 'compute'), rate: rows / (last.clock - first.clock), age }];
  });
  if (spans.length === 0) return null;
  // A pass over cached features does not show the speed of the model.
  const computing = spans.filter(({ rows, computed }) => computed >= rows / 2);
  const computedRows = sumOf(computing.map(({ computed }) => computed));
  return {
    rowsPerSecond: sumOf(spans.map(({ rate }) => rate)) / spans.length,
    computeSecondsPerRow: computedRows && sumOf(computing.map(({ compute }) => compute)) / computedRows,
    ageSeconds: Math.max(...spans.map(({ age }) => age)),
  };
}

/** The expected rate if a row's computation takes `factor` times as long, and its waits stay the same. */
export function scaledRate({ rowsPerSecond, computeSecondsPerRow }: Omit<PassRate, 'ageSeconds'>, factor: number) {
  const computeShare = Math.min(1, rowsPerSecond * computeSecondsPerRow);
  return {
    rowsPerSecond: rowsPerSecond / (1 + computeShare * (factor - 1)),
    computeSecondsPerRow: factor * computeSecondsPerRow,
  };
}

/**
 * Trainers are assumed to be independent, until the pass has run with two numbers of them. The speedup between those
 * then shows whether they share a limit, such as the bucket's bandwidth. `rates` has the job's rate by trainer count.
 */
export function passDoubling(rates: ReadonlyMap<number, number>, trainers: number): number {
  const distance = (count: number): number => (count > trainers ? count : 1e6 - count);
  // A larger count is direct evidence. Otherwise, the next smaller one shows the trend.
  const [other] = [...rates.keys()].filter((count) => count !== trainers).sort((a, b) => distance(a) - distance(b));
  const [own, otherRate] = [rates.get(trainers), rates.get(other ?? 0)];
  if (!other || !own || !otherRate) return noPace.passDoubling;
  return 2 ** Math.min(1, Math.max(0, Math.log(otherRate / own) / Math.log(other / trainers)));
}

/** The mean time of the steps after `afterStep` that one generation has taken. */
export function meanStepSeconds(histories: readonly History[], generation: number, afterStep: number): number {
  const readings = histories.flatMap(({ recent }) => recent);
  const isOwn = (one: Reading): boolean => one.generation === generation && one.step > afterStep && one.stepSeconds > 0;
  const byStep = new Map(readings.filter(isOwn).map(({ step, stepSeconds }) => [step, stepSeconds]));
  return byStep.size === 0 ? 0 : sumOf([...byStep.values()]) / byStep.size;
}

/** Judges by the recent heartbeats. */
export function secondsInStep(histories: readonly History[]): number {
  const seconds = histories.flatMap(({ recent }) => {
    const last = recent.at(-1);
    const first = recent.find(({ step }) => step === last?.step);
    return first && last ? [last.clock - first.clock - spent(first, last, 'idle')] : [];
  });
  return seconds.length === 0 ? 0 : Math.min(...seconds);
}

export function spent(from: Reading, to: Reading, resource: Resource): number {
  return (to.seconds[resource] ?? 0) - (from.seconds[resource] ?? 0);
}
