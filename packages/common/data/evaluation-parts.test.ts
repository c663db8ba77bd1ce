import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignParts, evaluationPartCount, evaluationParts, partsOwnedBy, spreadOver } from './evaluation-parts.ts';

test('a subset keeps the shares of sorted classes, and has all of alternating ones', () => {
  const rows = spreadOver(4000, evaluationParts(200, 8)).flat();
  assert.deepEqual(
    rows.map((row) => Math.floor(row / 20)),
    [...Array(200).keys()],
  );
  assert.equal(new Set(rows.map((row) => row % 10)).size, 10);
});

test('dividing an evaluation set into chunks of whole batches covers every sample exactly once', () => {
  for (const samples of [0, 1, 31, 32, 33, 300, 5000, 70_001]) {
    const parts = evaluationParts(samples, 32);
    assert.deepEqual(
      parts.flat(),
      Array.from({ length: samples }, (_, i) => i),
    );
    for (const rows of parts) assert.equal((rows[0] as number) % 32, 0);
    assert.ok(parts.length <= 64);
  }
});

test('each trainer is assigned a contiguous range of the evaluation set', () => {
  assert.deepEqual(assignParts(5, [0, 1, 1]), [0, 0, 0, 1, 1]);
  assert.deepEqual(assignParts(1, [0, 1, 2]), [0]);
  assert.deepEqual(assignParts(8, [1, 0, 1, 1]), [0, 0, 1, 1, 1, 1, 1, 1]);
  const parts = [[0, 1], [2, 3], [4]];
  const owned = [0, 1].map((member) => [...partsOwnedBy(member, assignParts(3, [0, 1]), parts)]);
  assert.deepEqual(owned, [
    [
      [0, [0, 1]],
      [1, [2, 3]],
    ],
    [[2, [4]]],
  ]);
});

test('an evaluation set is divided into at most 64 chunks of whole batches', () => {
  const sizes = (samples: number) => evaluationParts(samples, 2).map(({ length }) => length);
  assert.deepEqual(sizes(5), [2, 2, 1]);
  assert.deepEqual(sizes(130), [...Array(63).fill(2), 4]);
});

test('a job that trains on GPUs evaluates in chunks of about 128 samples', () => {
  const count = (samples: number, shards: number, gpus = 1) =>
    evaluationPartCount(samples, 8, { trainers: { gpus }, data: { shards } });
  assert.deepEqual(
    [count(2000, 2), count(2000, 3), count(100, 4), count(20, 4), count(0, 4), count(1e5, 2), count(2000, 2, 0)],
    [16, 18, 4, 3, 0, 64, 64],
  );
  assert.deepEqual(
    evaluationParts(40, 8, 2).map(({ length }) => length),
    [16, 24],
  );
});
