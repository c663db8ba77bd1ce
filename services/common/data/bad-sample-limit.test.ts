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

test('the default bad-sample limit is up to five samples in a small split, and 5 % in a large split', () => {
  const sizes = [3, 4, 8, 20, 64, 119, 120, 240_000];
  assert.deepEqual(
    sizes.map((samples) => badSamplesAllowed(byDefault, samples)),
    [0, 1, 2, 5, 5, 5, 6, 12_000],
  );
});

test('the default bad-sample limit is displayed as "2" for 8 samples and as "5 %" for 1000 samples', () => {
  assert.deepEqual(
    [allowedText(byDefault, 8), allowedText(byDefault, 1000), allowedText({ maxBadSamples: 0.001 }, 8)],
    ['2', '5 %', '0.1 %'],
  );
});
