// Actions and queries on a driven job, for tests of the core.

import assert from 'node:assert/strict';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import type { LogEntry } from '@thaw/common/results/job-event.ts';
import type { CoreEvent } from '../core/state/events.ts';
import { aPlan, incarnationOf, Play, sumsAfter } from './builders.ts';

/** A job whose trainers have just received their first training directive. */
export function training(trainers: number, changes: Partial<JobPlan> = {}): Play {
  return new Play(aPlan({ replicas: trainers, ...changes })).gather(trainers);
}

/** Sets the last applied step of the members with these numbers. */
export function stand(play: Play, steps: Readonly<Record<number, number>>): Play {
  for (const [index, step] of Object.entries(steps)) {
    const sums = step > 0 ? sumsAfter(step) : null;
    play.places.set(incarnationOf(Number(index)), { appliedStep: step, sums, stateBytes: 100 * step });
  }
  return play;
}

export function lose(play: Play, ...indices: number[]): Play {
  for (const index of indices) play.tell({ kind: 'lost', from: incarnationOf(index), reason: 'gone' });
  return play;
}

/** Numbers of the trainers in the current generation. */
export function membersOf({ state }: Play): number[] {
  return state.generation?.members.map(({ incarnation }) => Number.parseInt(incarnation, 16)) ?? [];
}

/** The entries of one kind that the job has logged. */
export function logged<Kind extends LogEntry['kind']>({ state }: Play, kind: Kind) {
  const entries = state.outbox.map(({ entry }) => entry);
  return entries.filter((entry): entry is Extract<LogEntry, { readonly kind: Kind }> => entry.kind === kind);
}

/** Asserts of each event that it leaves the job as it is and has no effect. */
export function assertIgnored(play: Play, ...events: readonly CoreEvent[]): void {
  const { state } = play;
  for (const event of events) assert.deepEqual([play.tell(event), play.state], [[], state], JSON.stringify(event));
}
