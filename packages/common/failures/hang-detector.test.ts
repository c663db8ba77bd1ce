import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Activity, hangDetector, noActivity } from './hang-detector.ts';

/** Returns the second in which a hang is found within two hours, or null. */
function hungAt(activityAt: (second: number) => Partial<Activity>): number | null {
  const detect = hangDetector();
  for (let second = 0; second < 7200; second++)
    if (detect({ ...noActivity, calls: 1, ...activityAt(second) }) !== null) return second;
  return null;
}

const busy = (second: number) => ({ cpuMicroseconds: 1e6 * second });

const cases: readonly (readonly [string, (second: number) => Partial<Activity>, number | null])[] = [
  ['a GPU call that sleeps', () => ({ kind: 'call' }), 300],
  ['a GPU call that spins', (second) => ({ kind: 'call', ...busy(second) }), 300],
  ['a call after one of 100 s', (second) => ({ kind: 'call', calls: second <= 100 ? 1 : 2 }), 1101],
  [
    'a call after a compilation',
    (second) => (second < 1000 ? { kind: 'compilation' } : { kind: 'call', calls: 2 }),
    1300,
  ],
  ['a first run that never ends', () => ({ kind: 'compilation' }), 1800],
  [
    'compilations of 29 minutes each',
    (second) => ({ kind: 'compilation', calls: 1 + Math.floor(second / 1740) }),
    null,
  ],
  ['a driver that sleeps at its start', () => ({ kind: 'opening' }), 300],
  ['a driver that computes at its start', (second) => ({ kind: 'opening', ...busy(second) }), 1800],
  ['a frozen process', (second) => ({ cpuMicroseconds: 500 * second }), 300],
  ['a process that waits for requests or data', (second) => ({ turns: second }), null],
  ['a long computation on the CPU', busy, null],
];

for (const [what, activityAt, expected] of cases) {
  it(`the watchdog ${expected === null ? 'never gives up' : `gives up after ${expected} s`} on ${what}`, () => {
    assert.equal(hungAt(activityAt), expected);
  });
}
