import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayRepeat, textKey } from './text-key.ts';

test('the duplicate check finds a repeated string in an array, and accepts an array of distinct strings', () => {
  assert.equal(mayRepeat(['a', 'b', 'c', 'a']), true);
  assert.equal(mayRepeat(['a', 'b', 'ab', 'ba', '']), false);
  assert.equal(mayRepeat([]), false);
  assert.ok(Number.isSafeInteger(textKey('ä'.repeat(1000))));
});

test('the string hash for duplicate checks matches the FNV-1a reference values in its upper 32 bits', () => {
  const keys = ['a', 'foobar'].map(textKey);
  assert.deepEqual(
    keys.map((key) => Math.floor(key / 2 ** 21)),
    [0xe40c292c, 0xbf9cf968],
  );
  assert.equal(new Set(keys.map((key) => key % 2 ** 21)).size, 2);
});
