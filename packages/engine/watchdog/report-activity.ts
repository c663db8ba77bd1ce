// The child's side of the watchdog: a thread that writes the process's activity to a pipe, also while the main thread is
// blocked in a call. watch-child.ts reads it.

import { Worker } from 'node:worker_threads';
import { type Activity, callKinds, reportMilliseconds } from '@thaw/common/failures/hang-detector.ts';
import type { EngineObserver } from '../create-engine.ts';

/** The positions in shared memory. */
const at = { kind: 0, calls: 1, turns: 2 } as const;

/** Plain JavaScript without imports, so that the thread starts in milliseconds. A full or closed pipe drops a report. */
const threadSource = `
const { values, descriptor } = require('node:worker_threads').workerData;
setInterval(() => {
  const { user, system } = process.cpuUsage();
  try {
    require('node:fs').writeSync(descriptor, [...values, user + system].join(' ') + '\\n');
  } catch {}
}, ${reportMilliseconds});
`;

/** Starts reporting to an inherited pipe. Returns the observer for this process's engine. */
export function reportActivity(descriptor: number): EngineObserver {
  const values = new Int32Array(new SharedArrayBuffer(Object.keys(at).length * Int32Array.BYTES_PER_ELEMENT));
  new Worker(threadSource, { eval: true, execArgv: [], env: {}, workerData: { values, descriptor } }).unref();
  setInterval(() => Atomics.add(values, at.turns, 1), reportMilliseconds).unref();
  let openCalls = 0;
  let slowKind: 'opening' | 'compilation' | null = null;
  const publish = (): void => {
    values[at.kind] = callKinds.indexOf(slowKind ?? (openCalls > 0 ? 'call' : 'none'));
    Atomics.add(values, at.calls, 1);
  };
  const setSlowKind = (kind: typeof slowKind): void => {
    slowKind = kind;
    publish();
  };
  const addCalls = (count: number): void => {
    openCalls += count;
    publish();
  };
  return {
    addFlops: () => undefined,
    beginDeviceCall: () => addCalls(1),
    endDeviceCall: () => addCalls(-1),
    setCompiling: (isCompiling) => setSlowKind(isCompiling ? 'compilation' : null),
    opening(open) {
      setSlowKind('opening');
      return open().finally(() => setSlowKind(null));
    },
  };
}

export function parseActivity(line: string): Activity {
  const [kind = 0, calls = 0, turns = 0, cpuMicroseconds = 0] = line.split(' ').map(Number);
  return { kind: callKinds[kind] ?? 'none', calls, turns, cpuMicroseconds };
}
