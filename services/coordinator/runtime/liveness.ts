// Failure detector for trainers, in memory and based on monotonic time. If the coordinator itself stalls, the deadlines
// are extended by that time. A trainer that waits for another one never counts as hung.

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
  readonly ticks: number;
  /** Name of the trainer that this one waits for, or empty. */
  readonly waitingFor: string;
}

export interface Liveness {
  /** Records any message of a trainer; `work` is given when it was a heartbeat. */
  heard(incarnation: string, now: number, work?: Work | null): void;
  closed(incarnation: string, now: number): void;
  /** Registers a member that has not contacted this process yet. */
  expect(incarnation: string, now: number): void;
  forget(incarnation: string): void;
  /** Trainers that are lost, with the reason. `late`: milliseconds by which this check itself came too late. */
  check(now: number, late: number): readonly { readonly incarnation: string; readonly reason: string }[];
}

interface Signs {
  heardAt: number;
  closedAt: number | null;
  work: Work | null;
  /** When the trainer last made progress, or was last not expected to. */
  movedAt: number;
  /** When the trainer last ticked in its current phase. */
  tickedAt: number | null;
  slowestTickMilliseconds: number;
}

export function createLiveness(): Liveness {
  const signs = new Map<string, Signs>();
  return {
    heard(incarnation, now, work) {
      const sign = signs.get(incarnation) ?? newSigns(now);
      sign.heardAt = now;
      sign.closedAt = null;
      if (work) noteWork(sign, work, now);
      signs.set(incarnation, sign);
    },
    closed(incarnation, now) {
      const known = signs.get(incarnation);
      if (known) known.closedAt ??= now;
    },
    expect(incarnation, now) {
      signs.set(incarnation, newSigns(now + returnMilliseconds - silenceMilliseconds));
    },
    forget(incarnation) {
      signs.delete(incarnation);
    },
    check(now, late) {
      const lost: { incarnation: string; reason: string }[] = [];
      for (const [incarnation, sign] of signs) {
        if (late > 0) giveBack(sign, late);
        const reason = reasonOf(sign, now);
        if (reason === null) continue;
        signs.delete(incarnation);
        lost.push({ incarnation, reason });
      }
      return lost;
    },
  };
}

function newSigns(now: number): Signs {
  return { heardAt: now, closedAt: null, work: null, movedAt: now, tickedAt: null, slowestTickMilliseconds: 0 };
}

function giveBack(sign: Signs, late: number): void {
  sign.heardAt += late;
  sign.movedAt += late;
  if (sign.tickedAt !== null) sign.tickedAt += late;
  if (sign.closedAt !== null) sign.closedAt += late;
}

function noteWork(sign: Signs, work: Work, now: number): void {
  const before = sign.work;
  sign.work = work;
  noteTicks(sign, { before, work, now });
  const samePhase = before !== null && before.phase === work.phase && isExpectedToTick(before);
  if (samePhase && isExpectedToTick(work) && before.ticks === work.ticks) return;
  if (samePhase && before.ticks !== work.ticks) noteTick(sign, now - sign.movedAt);
  sign.movedAt = now;
}

/** Records the time between two ticks of one phase, which is that of one block, whatever the phase. */
function noteTicks(
  sign: Signs,
  { before, work, now }: { readonly before: Work | null; readonly work: Work; readonly now: number },
): void {
  if (before?.phase !== work.phase) sign.tickedAt = null;
  else if (before.ticks !== work.ticks) {
    if (sign.tickedAt !== null && !isExpectedToTick(before)) noteTick(sign, now - sign.tickedAt);
    sign.tickedAt = now;
  }
}

function noteTick(sign: Signs, milliseconds: number): void {
  sign.slowestTickMilliseconds = Math.max(sign.slowestTickMilliseconds, milliseconds);
}

function isExpectedToTick({ phase, waitingFor }: Work): boolean {
  return waitingFor === '' && tickingPhases.includes(phase);
}

function reasonOf(sign: Signs, now: number): string | null {
  const { heardAt, closedAt, work, movedAt, slowestTickMilliseconds } = sign;
  if (closedAt !== null && now - closedAt >= reconnectMilliseconds) {
    return `its session closed and it did not reconnect within ${reconnectMilliseconds / 1000} s`;
  }
  if (now - heardAt >= silenceMilliseconds) return `no heartbeat for ${silenceMilliseconds / 1000} s`;
  const stillMax = Math.max(hungMilliseconds, hungSlowestTicks * slowestTickMilliseconds);
  if (work && isExpectedToTick(work) && now - movedAt >= stillMax) {
    return `hung in ${work.phase}: no progress for ${Math.round((now - movedAt) / 1000)} s`;
  }
  return null;
}
