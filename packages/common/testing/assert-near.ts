// Compares float32 results with reference values, within a tolerance.

import assert from 'node:assert/strict';

export function assertNear(found: Iterable<number | undefined>, expected: readonly number[], tolerance = 1e-4): void {
  const all = [...found];
  const isNear = (wanted: number, i: number): boolean =>
    Math.abs((all[i] ?? Number.NaN) - wanted) <= tolerance * Math.max(1, Math.abs(wanted));
  assert.ok(all.length === expected.length && expected.every(isNear), `found ${all}; expected ${expected}`);
}
