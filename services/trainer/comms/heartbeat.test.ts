import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activitySecondsOf } from '@thaw/results/activities.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { heartbeat, overlappedBeatsMax, sourceWatch } from './heartbeat.ts';

test("a heartbeat contains the trainer's progress metrics, with accuracy only if available", () => {
  const activitySeconds = activitySecondsOf(() => 2.5);
  const board = { ...progressBoard(newBoardBuffer()), phaseSeconds: () => 1.5, activitySeconds: () => activitySeconds };
  const metrics = {
    generation: 2,
    step: 3,
    ticks: 4,
    learningRate: 5,
    gradientNorm: 6,
    samplesPerSecond: 7,
    stepSeconds: 8,
    done: 9,
    total: 10,
    ownSeconds: 12,
    exchangeSeconds: 13,
    gradientBytes: 14,
  };
  board.enter('exchange');
  board.set({ ...metrics, loss: 0.5, accuracy: 0 });
  board.set({ prepared: 40, computed: 30, reported: 16, chunkRows: 8 });
  const resourceSeconds = { idle: 1, compute: 2, bucket: 3, decoding: 4, cache: 5, recomputation: 0, exchange: 6 };
  const facts = { waitingFor: 'trainer-1', bucketProblem: null, revision: 7, resourceSeconds };
  const usage = { revision: 7, resourceSeconds, rows: 40, computedRows: 30, unreportedRows: 24, chunkRows: 8 };
  const told = { ...metrics, usage, phase: 'exchange', phaseSeconds: 1.5, waitingFor: 'trainer-1', activitySeconds };
  assert.deepEqual(heartbeat(board, facts), {
    ...told,
    bucketProblem: '',
    metrics: { loss: 0.5, accuracy: 0 },
  });
  board.set({ accuracy: Number.NaN });
  assert.deepEqual(heartbeat(board, { ...facts, bucketProblem: '503' }), {
    ...told,
    bucketProblem: '503',
    metrics: { loss: 0.5 },
  });
});

test('a trainer reports waiting for a data source only while transfers are pending and no progress is made', () => {
  const board = progressBoard(newBoardBuffer());
  let busy = 'the bucket';
  const beat = sourceWatch(board, () => busy);
  const beats = () => Array.from({ length: overlappedBeatsMax + 1 }, beat).filter(Boolean);
  assert.deepEqual(beats(), [busy]);
  board.tick();
  assert.deepEqual([beats(), beat()], [[], busy]);
  busy = '';
  assert.deepEqual(beats(), []);
});
