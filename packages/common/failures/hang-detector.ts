// Decides whether a GPU call or a process hangs, for the coordinator and for the parents of processes that use a GPU. It
// reads no clock.

import { hangTimeout } from './time-limits.ts';

/** The limit for work whose slowest instance so far took `slowestMilliseconds`. */
export function limitMilliseconds(seconds: number, slowestMilliseconds: number): number {
  return Math.max(1000 * seconds, hangTimeout.slowestTimes * slowestMilliseconds);
}

/** Times a process's GPU calls from periodic reports. Times are in milliseconds. */
export class CallTimer {
  /** The longest call that has ended. Calls that may compile do not count. */
  slowestMilliseconds = 0;
  #call: { readonly id: number | string; readonly kind: Activity['kind'] } = { id: 0, kind: 'none' };
  #startedAt = 0;

  /** Records what the process waits for. `id` differs from the last one if a call has started or ended since. */
  observe(id: number | string, kind: Activity['kind'], now: number): void {
    if (id !== this.#call.id) {
      if (this.#call.kind === 'call') this.slowestMilliseconds = Math.max(this.slowestMilliseconds, this.elapsed(now));
      this.#startedAt = now;
    }
    this.#call = { id, kind };
  }

  /** Does not count time in which the observer itself was stalled. */
  extend(milliseconds: number): void {
    this.#startedAt += milliseconds;
  }

  elapsed(now: number): number {
    return now - this.#startedAt;
  }

  /** Describes the hang if the current call has exceeded a limit of at least `seconds`. */
  hang(now: number, seconds: number): string | null {
    const elapsed = this.elapsed(now);
    const isHung = this.#call.kind !== 'none' && elapsed >= limitMilliseconds(seconds, this.slowestMilliseconds);
    return isHung ? `the GPU has not responded for ${Math.round(elapsed / 1000)} s` : null;
  }
}

/** What a trainer waits for, given the number of its current GPU call, or 0. */
export function callKindOf(deviceCall = 0, isCompiling = false): Activity['kind'] {
  return deviceCall === 0 ? 'none' : isCompiling ? 'compilation' : 'call';
}

export const reportMilliseconds = 1000;

/** What the process waits for: nothing, a GPU call, the driver's initialization, or a function's first run. */
export const callKinds = ['none', 'call', 'opening', 'compilation'] as const;

export interface Activity {
  readonly kind: (typeof callKinds)[number];
  /** Changes whenever a GPU call starts or ends. */
  readonly calls: number;
  /** Changes while the event loop runs. */
  readonly turns: number;
  readonly cpuMicroseconds: number;
}

export const noActivity: Activity = { kind: 'none', calls: 0, turns: 0, cpuMicroseconds: 0 };

/** Per tick. The reporting thread alone uses far less. */
const workingMicrosecondsMin = 10_000;

/**
 * Call the result with the latest activity at the interval of the reports. It describes the hang, or returns null. It counts
 * these ticks, so the time in which a command is suspended does not count.
 */
export function hangDetector(): (activity: Activity) => string | null {
  const timer = new CallTimer();
  let before = noActivity;
  let [now, blockedSeconds] = [0, 0];
  return (activity) => {
    const { kind, calls, turns, cpuMicroseconds } = activity;
    const isSameCall = calls === before.calls;
    const isWorking = turns !== before.turns || cpuMicroseconds - before.cpuMicroseconds >= workingMicrosecondsMin;
    if (isSameCall) now += reportMilliseconds;
    timer.observe(calls, kind, now);
    blockedSeconds = isSameCall && !isWorking ? blockedSeconds + reportMilliseconds / 1000 : 0;
    before = activity;

    const { aloneSeconds, compilingSeconds } = hangTimeout;
    const callSeconds = timer.elapsed(now) / 1000;
    switch (kind) {
      case 'none':
        return blockedSeconds >= aloneSeconds ? `the process has been blocked for ${blockedSeconds} s` : null;
      case 'call':
        return timer.hang(now, aloneSeconds);
      case 'opening':
        return blockedSeconds >= aloneSeconds || callSeconds >= compilingSeconds
          ? `the GPU driver has not started within ${callSeconds} s`
          : null;
      case 'compilation':
        // The CPU time says nothing here, because ptxas is a process of its own.
        return callSeconds >= compilingSeconds
          ? `the GPU has not finished a function's first run within ${callSeconds} s`
          : null;
    }
  };
}
