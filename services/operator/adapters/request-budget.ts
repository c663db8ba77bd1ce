// Token bucket rate limiter for requests to the API server.

import { setTimeout as delay } from 'node:timers/promises';

export interface RequestBudget {
  /** Takes one token, waiting if the bucket is empty. */
  take(): Promise<void>;
  /** Number of requests since the start. */
  readonly taken: number;
}

const perSecond = 20;
const burst = 40;

export function requestBudget(monotonic: () => number): RequestBudget {
  let tokens = burst;
  let refilledAt = monotonic();
  let taken = 0;
  return {
    async take() {
      const now = monotonic();
      tokens = Math.min(burst, tokens + ((now - refilledAt) / 1000) * perSecond) - 1;
      refilledAt = now;
      taken += 1;
      if (tokens < 0) await delay((-tokens / perSecond) * 1000);
    },
    get taken() {
      return taken;
    },
  };
}
