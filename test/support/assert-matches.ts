// Deep equality in which a RegExp stands for any matching string, so that tests need not quote whole messages.

import assert from 'node:assert/strict';

export function assertMatches(actual: unknown, expected: unknown, message?: string): void {
  assert.deepEqual(actual, withMatches(actual, expected), message);
}

/** Copies `expected`, replacing each RegExp with the corresponding actual string if that string matches. */
function withMatches(actual: unknown, expected: unknown): unknown {
  if (expected instanceof RegExp) return typeof actual === 'string' && expected.test(actual) ? actual : expected;
  const at = (key: string | number): unknown => Reflect.get(Object(actual), key);
  if (Array.isArray(expected)) return expected.map((item, i) => withMatches(at(i), item));
  if (!expected || Object.getPrototypeOf(expected) !== Object.prototype) return expected;
  return Object.fromEntries(Object.entries(expected).map(([key, value]) => [key, withMatches(at(key), value)]));
}
