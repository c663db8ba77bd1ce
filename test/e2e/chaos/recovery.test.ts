import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Step } from '../../support/step-log.ts';
import { goodput, quantile, standstillSeconds } from './recovery.ts';

const stepsAt = (...at: readonly number[]): Step[] => at.map((one, i) => ({ step: i + 1, at: one, seconds: 0.125 }));

describe('the recovery time of a fault', () => {
  const fault = { at: 1000, healedAt: 1000 };
  const cases: readonly [string, readonly number[], { at: number; healedAt: number } | null, number | null][] = [
    ['lasts until the next step', [900, 1700, 1800], null, 0.7],
    ['does not end with a step that was in progress', [900, 1010, 1910, 2000], null, 0.9],
    ['is measured up to the first step after the next fault', [900, 1100, 2500, 9000], fault2(2000), 1.4],
    ['is measured only within the recovery window', [900, 1100, 7000, 9000], null, 5.9],
    ['is null if no step follows', [900], null, null],
  ];
  for (const [name, at, next, expected] of cases) {
    it(name, () => assert.equal(standstillSeconds(stepsAt(...at), fault, next), expected));
  }
});

it('goodput is the fraction of wall-clock time spent on training steps', () => {
  assert.equal(goodput(stepsAt(1000, 1125, 2375)), 0.25);
  assert.equal(goodput([]), 0);
});

it('the quantile of recovery times is one of the measured values, without interpolation', () => {
  assert.equal(quantile([3, 1, 2], 0.5), 2);
  assert.equal(quantile([3, 1, 2, 4], 0.99), 4);
  assert.ok(Number.isNaN(quantile([], 0.5)));
});

function fault2(at: number): { at: number; healedAt: number } {
  return { at, healedAt: at };
}
