import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secondsIn } from './segment-times.ts';

test('a time may have a decimal point or comma, and one colon means minutes and seconds', () => {
  const times = { '62.5': 62.5, '62,5': 62.5, '1:02,5': 62.5, '59:59': 3599, '125:07.25': 7507.25, '2:01:03': 7263 };
  for (const [text, seconds] of Object.entries(times)) assert.equal(secondsIn(text), seconds, text);
});

test('other strings are not times', () => {
  for (const text of ['', '1:60', '1:2', '1,2,3', '1:02 min']) assert.equal(secondsIn(text), Number.NaN, text);
});
