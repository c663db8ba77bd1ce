// Failure detector for trainers, in memory and based on monotonic time. If the coordinator itself stalls, the deadlines
// are extended by that time. A trainer that waits for another one or for data never counts as hung.

/** Time for a trainer to reconnect after its session closes. */
export const reconnectMilliseconds = 1000;
/** Time for known trainers to reconnect to a new coordinator. */
export const returnMilliseconds = 10_000;
/** Heartbeat timeout. Any message resets it, and trainers send a heartbeat every second. */
export const silenceMilliseconds = 5000;
/** A trainer is hung if its tick counter stalls for this long and for ten times its slowest tick. */
export const hungMilliseconds = 60_000;
const hungSlowestTicks = 10;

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
}

export interface Liveness {
  /** Records any message of a trainer; `work` is given when it was a heartbeat. */
  observe(incarnation: string, now: number, work?: Work | null): void;
  closed(incarnation: string, now: number): void;
  /** Registers a member that has not contacted this process yet. */
  expect(incarnation: string, now: number): void;
  forget(incarnation: string): void;
  /** Trainers that are lost, with the reason. `late`: milliseconds by which this check itself came too late. */
  check(now: number, late: number): readonly { readonly incarnation: string; readonly reason: string }[];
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
      const lost: { incarnation: string; reason: string }[] = [];
      for (const [incarnation, activity] of activities) {
        if (late > 0) extendDeadlines(activity, late);
        const reason = reasonOf(activity, now);
        if (reason === null) continue;
        activities.delete(incarnation);
        lost.push({ incarnation, reason });
      }
      return lost;
    },
  };
}

function newActivity(now: number): Activity {
  return { seenAt: now, closedAt: null, work: null, movedAt: now, tickedAt: null, slowestTickMilliseconds: 0 };
}

function extendDeadlines(activity: Activity, late: number): void {
  activity.seenAt += late;
  activity.movedAt += late;
  if (activity.tickedAt !== null) activity.tickedAt += late;
  if (activity.closedAt !== null) activity.closedAt += late;
}

function noteWork(activity: Activity, work: Work, now: number): void {
  const before = activity.work;
  activity.work = work;
  noteTicks(activity, { before, work, now });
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

function reasonOf(activity: Activity, now: number): string | null {
  const { seenAt, closedAt, work, movedAt, slowestTickMilliseconds } = activity;
  if (closedAt !== null && now - closedAt >= reconnectMilliseconds) {
    return `its session closed and it did not reconnect within ${reconnectMilliseconds / 1000} s`;
  }
  if (now - seenAt >= silenceMilliseconds) return `no heartbeat for ${silenceMilliseconds / 1000} s`;
  const stallTimeout = Math.max(hungMilliseconds, hungSlowestTicks * slowestTickMilliseconds);
  if (work && isExpectedToTick(work) && now - movedAt >= stallTimeout) {
    return `hung in ${work.phase}: no progress for ${Math.round((now - movedAt) / 1000)} s`;
  }
  return null;
}
