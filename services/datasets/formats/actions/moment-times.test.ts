import assert from 'node:assert/strict';
import { test } from 'node:test';
import { secondsIn } from './moment-times.ts';

test('a time has a point or a comma, and one colon stands between minutes and seconds', () => {
  const times = { '62.5': 62.5, '62,5': 62.5, '1:02,5': 62.5, '59:59': 3599, '125:07.25': 7507.25, '2:01:03': 7263 };
  for (const [text, seconds] of Object.entries(times)) assert.equal(secondsIn(text), seconds, text);
});

test('anything else is no time', () => {
  for (const text of ['', '1:60', '1:2', '1,2,3', '1:02 min']) assert.equal(secondsIn(text), Number.NaN, text);
});
