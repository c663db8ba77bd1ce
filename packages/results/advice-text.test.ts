import assert from 'node:assert/strict';
import { it } from 'node:test';
import { adviceText } from './advice-text.ts';

const said = (trainers: number, savedSeconds: number, trainersAsked = 2) =>
  adviceText({ trainersAsked, advice: { trainers, savedSeconds, limit: 'decoding' } });

it('the scaling advice states the time that more trainers would save, and the bottleneck', () => {
  assert.equal(said(10, 1140), '+8 trainers would save 19 min; bottleneck: decoding');
  assert.equal(said(3, 42), '+1 trainer would save 42 s; bottleneck: decoding');
  assert.equal(said(10, 7500), '+8 trainers would save 2 h 5 min; bottleneck: decoding');
  assert.equal(said(1, 0), '1 trainer would be as fast; bottleneck: decoding');
});

it('adding trainers is not advised if it would save little time or the job already requests enough', () => {
  assert.equal(said(10, 5), null);
  assert.equal(said(10, 1140, 10), null);
  assert.equal(adviceText({ trainersAsked: 2, advice: null }), null);
});

it('the time saved by scaling is rounded to seconds, or to minutes from one minute up', () => {
  const saved = [10, 41.6, 60, 100, 3600].map((seconds) => /save (.*);/.exec(said(3, seconds) ?? '')?.[1]);
  assert.deepEqual(saved, ['10 s', '42 s', '1 min', '2 min', '1 h 0 min']);
});
