// Failure detector for trainers, in memory and based on monotonic time. If the coordinator itself stalls, the deadlines
// are extended by that time. A trainer that waits for another one or for data never counts as hung.

import { CallTimer, callKindOf, limitMilliseconds } from '@thaw/common/failures/hang-detector.ts';
import { hangTimeout } from '@thaw/common/failures/time-limits.ts';
import type { CoreEvent } from '../core/state/events.ts';

/** Time for a trainer to reconnect after its session closes. */
export const reconnectMilliseconds = 1000;
/** Time for known trainers to reconnect to a new coordinator. */
export const returnMilliseconds = 10_000;
/** Heartbeat timeout. Any message resets it, and trainers send a heartbeat every second. */
export const silenceMilliseconds = 5000;

/**
 * Phases in which a trainer ticks once per micro-batch or block. No tick is expected in loading, exchange, apply or
 * idle. The determinism check ticks during loading, which provides the first estimate of a block's duration.
 */
const tickingPhases: readonly string[] = ['features', 'compute', 'evaluate'];

/** The progress fields of a heartbeat. */
export interface Work {
  readonly phase: string;
  /** A progress counter that increases with each micro-batch or block of samples. */
  readonly ticks: number;
  /** The trainers or the data source that this trainer waits for, or empty. */
  readonly waitingFor: string;
  /** Identifies the GPU call in progress, if any. */
  readonly deviceCall?: number | undefined;
  readonly isCompiling?: boolean | undefined;
  readonly awaitsInput?: boolean | undefined;
}

export interface Loss {
  readonly incarnation: string;
  readonly reason: string;
  /** A hung trainer's process is ended. Any other lost trainer may join again. */
  readonly isHung: boolean;
}

export interface Liveness {
  /** Records any message of a trainer; `work` is given when it was a heartbeat. */
  observe(incarnation: string, now: number, work?: Work | null): void;
  closed(incarnation: string, now: number): void;
  /** Registers a member that has not contacted this process yet. */
  expect(incarnation: string, now: number): void;
  forget(incarnation: string): void;
  /** Trainers that are lost, with the reason. `late`: milliseconds by which this check itself came too late. */
  check(now: number, late: number): readonly Loss[];
}

interface Activity {
  seenAt: number;
  closedAt: number | null;
  work: Work | null;
  /** When the trainer last made progress, or was last not expected to. */
  movedAt: number;
  /** When the trainer last ticked in its current phase. */
  tickedAt: number | null;
  slowestTickMilliseconds: number;
  readonly calls: CallTimer;
}

export function createLiveness(): Liveness {
  const activities = new Map<string, Activity>();
  return {
    observe(incarnation, now, work) {
      const activity = activities.get(incarnation) ?? newActivity(now);
      activity.seenAt = now;
      activity.closedAt = null;
      if (work) noteWork(activity, work, now);
      activities.set(incarnation, activity);
    },
    closed(incarnation, now) {
      const known = activities.get(incarnation);
      if (known) known.closedAt ??= now;
    },
    expect(incarnation, now) {
      activities.set(incarnation, newActivity(now + returnMilliseconds - silenceMilliseconds));
    },
    forget(incarnation) {
      activities.delete(incarnation);
    },
    check(now, late) {
      const lost: Loss[] = [];
      for (const [incarnation, activity] of activities) {
        if (late > 0) extendDeadlines(activity, late);
        const loss = lossOf(activity, now);
        if (loss === null) continue;
        activities.delete(incarnation);
        lost.push({ incarnation, ...loss });
      }
      return lost;
    },
  };
}

export function lossEvent({ incarnation: from, reason, isHung }: Loss, isReplaced = false): CoreEvent {
  if (!isHung) return { kind: 'lost', from, reason };
  return {
    kind: 'failure',
    from,
    failure: { code: 'TrainerHung', message: reason, stage: 0, step: 0, tensor: '' },
    isReplaced,
  };
}

function newActivity(now: number): Activity {
  return {
    seenAt: now,
    closedAt: null,
    work: null,
    movedAt: now,
    tickedAt: null,
    slowestTickMilliseconds: 0,
    calls: new CallTimer(),
  };
}

function extendDeadlines(activity: Activity, late: number): void {
  activity.seenAt += late;
  activity.movedAt += late;
  activity.calls.extend(late);
  if (activity.tickedAt !== null) activity.tickedAt += late;
  if (activity.closedAt !== null) activity.closedAt += late;
}

function noteWork(activity: Activity, work: Work, now: number): void {
  const before = activity.work;
  activity.work = work;
  noteTicks(activity, { before, work, now });
  const { phase, deviceCall, isCompiling } = work;
  activity.calls.observe(`${phase} ${deviceCall} ${isCompiling}`, callKindOf(deviceCall, isCompiling), now);
  const samePhase = before !== null && before.phase === work.phase && isExpectedToTick(before);
  if (samePhase && isExpectedToTick(work) && before.ticks === work.ticks) return;
  if (samePhase && before.ticks !== work.ticks) noteTick(activity, now - activity.movedAt);
  activity.movedAt = now;
}

/** Records the time between two ticks of one phase, which is that of one block, whatever the phase. */
function noteTicks(
  activity: Activity,
  { before, work, now }: { readonly before: Work | null; readonly work: Work; readonly now: number },
): void {
  // A wait says nothing about the duration of a block.
  if (before?.phase !== work.phase || work.waitingFor !== '') activity.tickedAt = null;
  else if (before.ticks !== work.ticks) {
    if (activity.tickedAt !== null && !isExpectedToTick(before)) noteTick(activity, now - activity.tickedAt);
    activity.tickedAt = now;
  }
}

function noteTick(activity: Activity, milliseconds: number): void {
  activity.slowestTickMilliseconds = Math.max(activity.slowestTickMilliseconds, milliseconds);
}

function isExpectedToTick({ phase, waitingFor }: Work): boolean {
  return waitingFor === '' && tickingPhases.includes(phase);
}

function lossOf(activity: Activity, now: number): Omit<Loss, 'incarnation'> | null {
  const { seenAt, closedAt, work } = activity;
  if (closedAt !== null && now - closedAt >= reconnectMilliseconds) {
    return {
      reason: `its session closed and it did not reconnect within ${reconnectMilliseconds / 1000} s`,
      isHung: false,
    };
  }
  if (now - seenAt >= silenceMilliseconds)
    return { reason: `no heartbeat for ${silenceMilliseconds / 1000} s`, isHung: false };
  return work && stallOf(activity, work, now);
}

function stallOf(
  { movedAt, slowestTickMilliseconds, calls }: Activity,
  work: Work,
  now: number,
): Omit<Loss, 'incarnation'> | null {
  const { phase, isCompiling, awaitsInput } = work;
  const loadingSeconds = isCompiling ? hangTimeout.compilingSeconds : hangTimeout.aloneSeconds;
  const seconds = phase === 'loading' ? loadingSeconds : hangTimeout.seconds;
  // A GPU call waits for neither peers nor data, so it has a limit in every phase.
  const hang = calls.hang(now, seconds);
  if (hang) return { reason: `hung in ${phase}: ${hang}`, isHung: true };
  const limit = limitMilliseconds(seconds, Math.max(slowestTickMilliseconds, calls.slowestMilliseconds));
  if (!isExpectedToTick(work) || now - movedAt < limit) return null;
  const since = `${Math.round((now - movedAt) / 1000)} s`;
  // A stalled volume or decoder may recover, so the others only take over the trainer's work.
  if (awaitsInput) return { reason: `stalled in ${phase}: no data for ${since}`, isHung: false };
  return { reason: `hung in ${phase}: no progress for ${since}`, isHung: true };
}
