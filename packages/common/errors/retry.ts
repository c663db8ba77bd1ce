// Thaw's retry loop. A policy decides which errors are transient, how long to pause, and when to give up.

import { setTimeout as delay } from 'node:timers/promises';

export interface RetryPolicy {
  /** Returns the milliseconds until the next try. It gives up with undefined, or by throwing an error of its own. */
  pauseAfter(thrown: unknown, tries: number): number | undefined;
  /** Called when an attempt reports progress, and when the last one has ended. */
  reset?(): void;
  /** Tests replace the pause. */
  pause?: ((milliseconds: number) => Promise<unknown>) | undefined;
}

/** Repeats `attempt` until it succeeds or the policy gives up, and then throws the last error. */
export async function retry<T>(attempt: (progressed: () => void) => Promise<T>, policy: RetryPolicy): Promise<T> {
  const { pauseAfter, reset = () => undefined, pause = delay } = policy;
  try {
    for (let tries = 1; ; tries++) {
      try {
        return await attempt(reset);
      } catch (thrown) {
        const milliseconds = pauseAfter(thrown, tries);
        if (milliseconds === undefined) throw thrown;
        await pause(milliseconds);
      }
    }
  } finally {
    reset();
  }
}
