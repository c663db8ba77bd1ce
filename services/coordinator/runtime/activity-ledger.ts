// Divides a job's wall time into activities. Trainers report how they have spent theirs, and the job's time for an
// activity is the mean over the members. The remainder is start-up: loading, compiling, and waiting for trainers.

import { type ActivitySeconds, activitySecondsOf } from '@thaw/results/activities.ts';
import { isTerminal, type JobState } from '../core/state/state.ts';

export interface ActivityLedger {
  /** `seconds` are the trainer's totals since its process started. */
  observe(state: Pick<JobState, 'generation'>, from: string, seconds: Readonly<Record<string, number>>): void;
  /** Returns the totals up to now. `state` is the job's state since the last call. */
  advance(state: Pick<JobState, 'phase'>, now: number): ActivitySeconds;
}

/** `taken` is the state that this process inherits, and `startedAt` the monotonic milliseconds of its start. */
export function activityLedger(
  taken: Pick<JobState, 'activitySeconds' | 'members'>,
  startedAt: number,
): ActivityLedger {
  const seconds = { ...activitySecondsOf(() => 0), ...taken.activitySeconds };
  const reported = new Map<string, ActivitySeconds>();
  // The earlier seconds of these trainers are already in the totals.
  const inherited = new Set(taken.members.map(({ incarnation }) => incarnation));
  let total = sumOf(seconds);
  let advancedAt = startedAt;
  return {
    observe({ generation }, from, totals) {
      const before = reported.get(from);
      // A heartbeat can overtake a report, or catch the trainer's clock between two activities.
      const now = activitySecondsOf((activity) => Math.max(before?.[activity] ?? 0, totals[activity] || 0));
      reported.set(from, now);
      const members = generation?.members ?? [];
      if (inherited.delete(from) || !members.some(({ incarnation }) => incarnation === from)) return;
      for (const activity of trainerActivities)
        seconds[activity] += (now[activity] - (before?.[activity] ?? 0)) / members.length;
    },
    advance(state, now) {
      const elapsed = state.phase === 'Suspended' || isTerminal(state) ? 0 : (now - advancedAt) / 1000;
      advancedAt = now;
      total += elapsed;
      if (state.phase === 'Exporting') seconds.export += elapsed;
      seconds.startup = Math.max(0, seconds.startup + total - sumOf(seconds));
      return { ...seconds };
    },
  };
}

const trainerActivities = ['features', 'steps', 'exchange', 'evaluation', 'checkpoints'] as const;

function sumOf(seconds: ActivitySeconds): number {
  return Object.values(seconds).reduce((sum, part) => sum + part, 0);
}
