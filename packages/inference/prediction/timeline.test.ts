import assert from 'node:assert/strict';
import { it } from 'node:test';
import { timelineOf, withTimeline } from './timeline.ts';

const model = { labels: ['squat', 'lunge'], confidenceThreshold: 0.7 };
/** Windows of 2 s with these probabilities of a squat. A null window is unreadable. */
const windows = (...squats: readonly (number | null)[]) =>
  squats.flatMap((p, i) => (p === null ? [] : { start: 2 * i, end: 2 * i + 2, outputs: Float32Array.of(p, 1 - p) }));

it('a timeline merges consecutive windows of a class, and leaves unknown and unreadable ones empty', () => {
  const { moments, outputs } = timelineOf(windows(1, 0.75, 0.5, 1, null, 1, 0), model);
  assert.deepEqual(moments, [
    { class: 'squat', score: 0.875, start: 0, end: 4 },
    { class: 'squat', score: 1, start: 6, end: 8 },
    { class: 'squat', score: 1, start: 10, end: 12 },
    { class: 'lunge', score: 1, start: 12, end: 14 },
  ]);
  assert.deepEqual([...outputs], [0.75, 0.25]);
});

it('a recording is unknown only if all of its windows are', () => {
  const unknown = (...squats: number[]) =>
    withTimeline({ fields: { unknown: true }, shown: [] }, timelineOf(windows(...squats), model)).fields.unknown;
  assert.deepEqual([unknown(1, 0), unknown(0.5, 0.6)], [false, true]);
});

it('a blank window stays empty, however confident its prediction is', () =>
  assert.deepEqual(
    timelineOf([{ start: 0, end: 2, outputs: Float32Array.of(1, 0), isBlank: true }], model).moments,
    [],
  ));
