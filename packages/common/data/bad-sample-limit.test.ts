import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allowedText, badSampleLimitOf, badSamplesAllowed } from './bad-sample-limit.ts';

const byDefault = badSampleLimitOf({});

test('a bad-sample limit of n % allows n of 100 samples, rounded down', () => {
  const allowed = (maxBadSamples: number, samples: number) => badSamplesAllowed({ maxBadSamples }, samples);
  for (let percent = 0; percent <= 100; percent++) {
    const text = allowedText({ maxBadSamples: percent / 100 }, 100);
    assert.deepEqual([allowed(percent / 100, 100), text], [percent, `${percent} %`]);
  }
  assert.deepEqual([allowed(0.01, 199), allowed(0.01, 99_999_999)], [1, 999_999]);
});

test('by default, 5 % of a split may be bad samples, and a higher share if the split is small', () => {
  const sizes = [3, 4, 8, 20, 64, 119, 120, 240_000];
  assert.deepEqual(
    sizes.map((samples) => badSamplesAllowed(byDefault, samples)),
    [0, 1, 2, 5, 5, 5, 6, 12_000],
  );
});

test('the default bad-sample limit is shown as a count for a small split and a percentage for a large one', () => {
  assert.deepEqual(
    [allowedText(byDefault, 8), allowedText(byDefault, 1000), allowedText({ maxBadSamples: 0.001 }, 8)],
    ['2', '5 %', '0.1 %'],
  );
});
