// Schedules NACKs for missing frames: after max(250 ms, 4 x the average gap) without progress, then with capped
// exponential backoff. The caller supplies the time.

const quietMillisecondsMin = 250;
const quietMillisecondsMax = 2000;
const gapFactor = 4;
/**
 * Wait before the very first request. It is short, because a member that subscribed late has missed announcements for
 * certain.
 */
const firstQuietMilliseconds = 25;
/** Weight of the latest gap in the exponential moving average. */
const smoothing = 0.1;

export interface NackPacer {
  /**
   * Returns the attempt number if a NACK is due, else null. `progressed` is whether a frame arrived since the last
   * call.
   */
  tick(now: number, progressed: boolean): number | null;
}

export function nackPacer(): NackPacer {
  let averageGap = 0;
  let progressAt: number | null = null;
  let nextNackAt = 0;
  let attempt = 0;
  const backoffMilliseconds = (): number =>
    Math.min(quietMillisecondsMax, Math.max(quietMillisecondsMin, gapFactor * averageGap) * 2 ** Math.min(attempt, 10));
  return {
    tick(now, progressed) {
      if (progressed || progressAt === null) {
        if (progressAt !== null) averageGap += smoothing * (now - progressAt - averageGap);
        attempt = 0;
        nextNackAt = now + (progressAt === null ? firstQuietMilliseconds : backoffMilliseconds());
        progressAt = now;
        return null;
      }
      if (now < nextNackAt) return null;
      const dueAttempt = attempt++;
      nextNackAt = now + backoffMilliseconds();
      return dueAttempt;
    },
  };
}
