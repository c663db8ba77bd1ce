import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allowedText, badSamplesAllowed } from './bad-sample-limit.ts';

test('a limit of n % allows n of 100 samples, and no part of a sample', () => {
  for (let percent = 0; percent <= 100; percent++) {
    assert.deepEqual([badSamplesAllowed(percent / 100, 100), allowedText(percent / 100)], [percent, `${percent} %`]);
  }
  assert.deepEqual([badSamplesAllowed(0.01, 199), badSamplesAllowed(0.01, 99_999_999)], [1, 999_999]);
});
