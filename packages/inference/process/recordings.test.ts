import assert from 'node:assert/strict';
import { it } from 'node:test';
import { predictRecording, windowsOf } from './recordings.ts';

it('equal windows cover a recording without gaps', () =>
  assert.deepEqual(windowsOf({ start: 1, end: 11 }, 3), [
    { start: 1, end: 4.333 },
    { start: 4.333, end: 7.666 },
    { start: 7.666, end: 11 },
  ]));

function classify(count: number, isDamaged: (start: number) => boolean) {
  const held = { now: 0, most: 0 };
  const prediction = predictRecording(windowsOf({ start: 0, end: count }, 1), {
    batchSize: 4,
    async decode({ start }) {
      held.most = Math.max(held.most, ++held.now);
      return start;
    },
    predict(batch) {
      held.now -= batch.length;
      return batch.map((start) =>
        isDamaged(start)
          ? { kind: 'unreadable', reason: 'damaged' }
          : { kind: 'predicted', outputs: Float32Array.of(1) },
      );
    },
    onProgress: () => undefined,
  });
  return { prediction, held };
}

it('a recording holds two batches of windows at a time, and reports its damaged ranges', async () => {
  const { prediction, held } = classify(30, (start) => start === 3 || start === 4);
  const found = await prediction;
  assert.ok(found.kind === 'predicted');
  assert.deepEqual([found.timeline?.length, held.most], [28, 8]);
  assert.deepEqual(found.undecoded, [{ start: 3, end: 5, reason: 'damaged', concealed: false }]);
});

it('a recording without a readable window is unreadable', async () =>
  assert.deepEqual(await classify(5, () => true).prediction, { kind: 'unreadable', reason: 'damaged' }));
