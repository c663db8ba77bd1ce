// Measures how long a fallback to a slower compile mode has waited for a second check. The core adds the time to the stored
// state, so a new coordinator continues the wait instead of starting it again.

import { awaitsSecondCheck } from '../core/membership/compilation.ts';
import type { CoreEvent } from '../core/state/events.ts';
import type { JobState } from '../core/state/state.ts';

const reportMilliseconds = 5000;

/** Call the result several times per second. `now` is in monotonic milliseconds. */
export function fallbackTimer(): (state: JobState, now: number) => CoreEvent[] {
  let since: number | null = null;
  return (state, now) => {
    since = state.suspended === null && awaitsSecondCheck(state) ? (since ?? now) : null;
    if (since === null || now - since < reportMilliseconds) return [];
    const seconds = (now - since) / 1000;
    since = now;
    return [{ kind: 'fallbackWaited', seconds }];
  };
}
