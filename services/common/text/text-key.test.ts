import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayRepeat, textKey } from './text-key.ts';

test('the duplicate check finds a repeated string in an array, and accepts an array of distinct strings', () => {
  assert.equal(mayRepeat(['a', 'b', 'c', 'a']), true);
  assert.equal(mayRepeat(['a', 'b', 'ab', 'ba', '']), false);
  assert.equal(mayRepeat([]), false);
  assert.ok(Number.isSafeInteger(textKey('ä'.repeat(1000))));
});

test("the numeric key of a string starts with the string's 32-bit FNV-1a hash", () => {
  const keys = ['a', 'foobar'].map(textKey);
  assert.deepEqual(
    keys.map((key) => Math.floor(key / 2 ** 21)),
    [0xe40c292c, 0xbf9cf968],
  );
  assert.equal(new Set(keys.map((key) => key % 2 ** 21)).size, 2);
});
