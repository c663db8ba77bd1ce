import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CheckpointTaken } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { Observation } from '../link/messages.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { createCheckpoints, type StepDone } from './checkpoints.ts';
import { blobOf, slowUploads } from './testing/slow-uploads.ts';

const sums = { count: 3, stepsSkipped: 0, learningRate: 0.1, totals: { loss: 1, penalty: 2, correct: 4 } };

/** Member 1, whose uploads complete when the test finishes them. Each checkpoint pauses it for 250 ms. */
function aTrainer(size?: 'small') {
  const { uploads, state, seen, finish } = slowUploads(size);
  const sent: CheckpointTaken[] = [];
  const failures: ThawError[] = [];
  const observed: Observation[] = [];
  const calls: string[] = [];
  let syncPoint: SyncPoint__Output | null = null;
  let now = 0;
  const checkpoints = createCheckpoints({
    link: {
      board: { ...progressBoard(newBoardBuffer()), spendOn: (activity) => void calls.push(`spend on ${activity}`) },
      syncPoint: () => syncPoint,
      observe: (observation) => void observed.push(observation),
      fail: (error) => void failures.push(error),
      send({ checkpointTaken }) {
        calls.push('send');
        if (checkpointTaken) sent.push(checkpointTaken);
      },
    },
    stages: { digest: () => `state ${state.changes}`, encodedLength: () => 2 },
    uploads,
    best: { report: () => void calls.push('report the best epoch') },
    now: () => 250 * now++,
  });
  const after = (step: number, more: Partial<StepDone> = {}): Promise<void> => {
    state.changes = step;
    const acknowledgedSyncPoint = syncPoint?.number ?? 0;
    const usual = { term: 1, revision: 5, step, rank: 1, acknowledgedSyncPoint, endStoredBy: null, sums };
    return checkpoints.afterStep({ ...usual, ...more });
  };
  const open = (number: number, member: number): void => {
    syncPoint = { term: 1, number, change: 'checkpoint', checkpoint: { member } };
  };
  const halt = (number: number, revision: number): void => {
    syncPoint = { term: 1, number, change: 'halt', halt: { revision, nextShards: [] } };
  };
  return { checkpoints, uploads, after, open, halt, finish, state, seen, sent, failures, observed, calls };
}

test('a requested checkpoint is taken once, after all trainers have acknowledged the request', async () => {
  const { checkpoints, after, open, finish, sent, seen } = aTrainer();
  await after(1);
  open(7, 1);
  assert.equal(checkpoints.newestSyncPoint(), 7);
  await after(2, { acknowledgedSyncPoint: 0 });
  await after(3);
  await after(4);
  assert.deepEqual([seen.copied, sent], [[3], []]);
  await finish();
  const position = { term: 1, revision: 5, syncPoint: 7, step: 3, sums };
  assert.deepEqual(sent, [{ ...position, ...blobOf(3), stateDigest: 'state 3', pauseSeconds: 0.25 }]);
});

test('when another trainer uploads the checkpoint, a trainer reports just a hash of its training state', async () => {
  const { after, open, sent, seen } = aTrainer();
  open(1, 0);
  await after(1);
  assert.deepEqual([seen.copied, sent[0]?.stateDigest, sent[0]?.digest, sent[0]?.bytes], [[], 'state 1', '', 0]);
});

test('only one checkpoint is taken if a checkpoint request coincides with the end of an epoch', async () => {
  const { after, open, finish, sent } = aTrainer();
  open(2, 0);
  await after(9, { endStoredBy: 1 });
  await finish();
  assert.deepEqual(
    sent.map(({ syncPoint, digest }) => [syncPoint, digest]),
    [[2, blobOf(9).digest]],
  );
});

test('when uploads of large checkpoints fall behind, only the newest waiting checkpoint is uploaded', async () => {
  const { after, finish, sent, seen } = aTrainer();
  for (const step of [1, 2, 3, 4]) await after(step, { endStoredBy: 1 });
  for (const _ of [1, 2, 3]) await finish();
  assert.deepEqual(seen.disposed, [2, 3]);
  assert.deepEqual(
    sent.map(({ step }) => step),
    [1, 4],
  );
});

test('training waits before taking another checkpoint if too many uploads are pending', async () => {
  const { after, finish, seen } = aTrainer('small');
  for (const step of [1, 2, 3]) await after(step, { endStoredBy: 1 });
  const fourth = after(4, { endStoredBy: 1 });
  await turn();
  assert.deepEqual(seen.copied, [1, 2, 3]);
  await finish();
  await fourth;
  assert.deepEqual(seen.copied, [1, 2, 3, 4]);
});

test('a failed checkpoint upload is reported without waiting for the next checkpoint', async () => {
  const { after, finish, failures, sent } = aTrainer();
  const full = new ThawError('StorageFailed', 'disk full');
  await after(1, { endStoredBy: 1 });
  await finish(full);
  assert.deepEqual([failures, sent], [[full], []]);
});

test('an on-demand checkpoint contains the current training state, not an earlier one', async () => {
  const { checkpoints, after, finish, seen } = aTrainer();
  const storedNow = async () => (await Promise.all([checkpoints.store(), finish()]))[0];
  await after(1, { endStoredBy: 1 });
  assert.deepEqual(await storedNow(), blobOf(1));
  await after(2);
  assert.deepEqual(await storedNow(), blobOf(2));
  await after(3, { endStoredBy: 0 });
  assert.deepEqual([await storedNow(), seen.started], [blobOf(3), [1, 2, 3]]);
});

test('an on-demand checkpoint is not uploaded if an identical checkpoint is already in storage', async () => {
  const { checkpoints, after, finish, state, seen, sent } = aTrainer();
  for (const step of [1, 2]) await after(step, { endStoredBy: 1 });
  const stored = checkpoints.store();
  for (const _ of [1, 2]) await finish();
  assert.deepEqual([await stored, await checkpoints.store(), sent.at(-1)?.step], [blobOf(2), blobOf(2), 2]);
  state.isKept = false;
  await Promise.all([checkpoints.store(), finish()]);
  assert.deepEqual(seen.started, [1, 2, 2]);
});

test('an on-demand checkpoint cancels a queued periodic upload, while the best checkpoint is still uploaded', async () => {
  const { checkpoints, uploads, after, finish, state, seen } = aTrainer();
  for (const step of [1, 2]) await after(step, { endStoredBy: 1 });
  state.changes = 3;
  void (await uploads.copy()).upload();
  await after(4);
  const stored = checkpoints.store();
  for (const _ of [1, 2, 3, 4]) await finish();
  assert.deepEqual([await stored, seen.started], [blobOf(4), [1, 3, 4]]);
});

for (const [size, started, disposed] of [
  [undefined, [2], [1]],
  ['small', [1, 2], []],
] as const) {
  test(`after an on-demand checkpoint, the upload queue ${size ? 'keeps a small' : 'skips a large'} earlier checkpoint that is still on the GPU`, async () => {
    const { checkpoints, after, finish, state, seen } = aTrainer(size);
    state.downloaded = turn();
    await after(1, { endStoredBy: 1 });
    await after(2);
    const stored = checkpoints.store();
    for (const _ of [1, 2]) await finish();
    assert.deepEqual([await stored, seen.started, seen.disposed], [blobOf(2), started, disposed]);
  });
}

test('the time for which a checkpoint pauses training is measured', async () => {
  const { after, observed, calls } = aTrainer();
  await after(1, { endStoredBy: 0 });
  assert.deepEqual(observed, [{ kind: 'checkpoint', pauseSeconds: 0.25, bytes: 2 }]);
  assert.deepEqual(calls, ['spend on checkpoints', 'report the best epoch', 'send']);
});

test('a trainer obeys a request to pause training only after all trainers have acknowledged the request', async () => {
  const { checkpoints, after, halt, seen, sent } = aTrainer();
  halt(3, 5);
  const isAgreed = (revision: number, acknowledgedSyncPoint: number) =>
    checkpoints.isHaltAgreed({ revision, acknowledgedSyncPoint });
  assert.deepEqual([isAgreed(5, 2), isAgreed(5, 3), isAgreed(6, 3)], [false, true, false]);
  await after(1);
  assert.deepEqual([seen.copied, sent], [[], []]);
});

test('a trainer drops a pending checkpoint request when the coordinator asks it to pause instead', async () => {
  const { after, open, halt, seen, sent } = aTrainer();
  open(2, 1);
  await after(1, { acknowledgedSyncPoint: 1 });
  halt(3, 5);
  await after(2, { acknowledgedSyncPoint: 2 });
  assert.deepEqual([seen.copied, sent.map(({ syncPoint }) => syncPoint)], [[], [1, 2]]);
});
