// Actions and queries on a driven job, for tests of the core.

import assert from 'node:assert/strict';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { LogEntry } from '@thaw/results/job-event.ts';
import type { CoreEvent } from '../core/state/events.ts';
import { aPlan, incarnationOf, JobDriver, sumsAfter } from './builders.ts';

/** A job whose trainers have just received their first training directive. */
export function training(trainers: number, changes: Partial<JobPlan> = {}): JobDriver {
  return new JobDriver(aPlan({ replicas: trainers, ...changes })).gather(trainers);
}

/** Sets the last applied step of the members with these numbers. */
export function setSteps(play: JobDriver, steps: Readonly<Record<number, number>>): JobDriver {
  for (const [index, step] of Object.entries(steps)) {
    const sums = step > 0 ? sumsAfter(step) : null;
    play.positions.set(incarnationOf(Number(index)), { appliedStep: step, sums, stateBytes: 100 * step });
  }
  return play;
}

export function lose(play: JobDriver, ...indices: number[]): JobDriver {
  for (const index of indices) play.dispatch({ kind: 'lost', from: incarnationOf(index), reason: 'gone' });
  return play;
}

/** Numbers of the trainers in the current generation. */
export function membersOf({ state }: JobDriver): number[] {
  return state.generation?.members.map(({ incarnation }) => Number.parseInt(incarnation, 16)) ?? [];
}

/** The entries of one kind that the job has logged. */
export function logged<Kind extends LogEntry['kind']>({ state }: JobDriver, kind: Kind) {
  const entries = state.outbox.map(({ entry }) => entry);
  return entries.filter((entry): entry is Extract<LogEntry, { readonly kind: Kind }> => entry.kind === kind);
}

/** Asserts of each event that it leaves the job as it is and has no effect. */
export function assertIgnored(play: JobDriver, ...events: readonly CoreEvent[]): void {
  const { state } = play;
  for (const event of events) assert.deepEqual([play.dispatch(event), play.state], [[], state], JSON.stringify(event));
}
