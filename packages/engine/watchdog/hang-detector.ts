// Decides from a child process's activity whether it hangs. It counts its own ticks and reads no clock, so the time in
// which a command is suspended does not count.

import { hangTimeout } from '@thaw/common/failures/time-limits.ts';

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

/** Call the result with the latest activity at the interval of the reports. It describes the hang, or returns null. */
export function hangDetector(): (activity: Activity) => string | null {
  const tickSeconds = reportMilliseconds / 1000;
  let before = noActivity;
  let [callSeconds, slowestCallSeconds, blockedSeconds] = [0, 0, 0];
  return (activity) => {
    const { kind, calls, turns, cpuMicroseconds } = activity;
    const isSameCall = calls === before.calls;
    const isWorking = turns !== before.turns || cpuMicroseconds - before.cpuMicroseconds >= workingMicrosecondsMin;
    if (!isSameCall && before.kind === 'call') slowestCallSeconds = Math.max(slowestCallSeconds, callSeconds);
    callSeconds = isSameCall ? callSeconds + tickSeconds : 0;
    blockedSeconds = isSameCall && !isWorking ? blockedSeconds + tickSeconds : 0;
    before = activity;

    const { aloneSeconds, compilingSeconds, slowestTimes } = hangTimeout;
    switch (kind) {
      case 'none':
        return blockedSeconds >= aloneSeconds ? `the process has been blocked for ${blockedSeconds} s` : null;
      case 'call':
        return callSeconds >= Math.max(aloneSeconds, slowestTimes * slowestCallSeconds)
          ? `the GPU has not responded for ${callSeconds} s`
          : null;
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
