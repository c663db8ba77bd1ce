import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { BestEpoch__Output } from '@thaw/proto/gen/thaw/v1/BestEpoch.ts';
import type { BestStored } from '@thaw/proto/gen/thaw/v1/BestStored.ts';
import { createBestEpoch } from './best-epoch.ts';
import { blobOf, slowUploads } from './testing/slow-uploads.ts';

const [rank, other] = [1, 0];

/** A member whose epochs have ten steps. Its state after an epoch has that epoch's number of changes. */
function aMember() {
  const { uploads, state, seen, finish } = slowUploads();
  const sent: BestStored[] = [];
  const failures: ThawError[] = [];
  const weights = { applied: [] as number[], disposed: [] as number[] };
  const snapshotWeights = () => {
    const { changes } = state;
    return {
      apply: () => void weights.applied.push(changes),
      moveToCpu: () => undefined,
      dispose: () => void weights.disposed.push(changes),
    };
  };
  const best = createBestEpoch(
    {
      send: ({ bestStored }) => void (bestStored && sent.push(bestStored)),
      fail: (error) => void failures.push(error),
    },
    { changes: () => state.changes, snapshotWeights },
    uploads,
  );
  let revision = 0;
  const train = (epoch: number): void => {
    state.changes = epoch;
    best.trained({ epoch, step: 10 * epoch });
  };
  /** Follows the next directive. */
  const follow = (asked: Partial<BestEpoch__Output> | null): Promise<void> =>
    best.follow({ revision: ++revision, best: asked && { epoch: 1, isTested: false, ...asked } }, rank);
  train(1);
  return { best, train, follow, finish, state, seen, sent, failures, weights };
}

const reportOf = (epoch: number, revision: number) => ({ revision, epoch, step: 10 * epoch, ...blobOf(epoch) });

test("the best epoch's checkpoint is uploaded in the background while training continues", async () => {
  const { best, train, follow, finish, sent } = aMember();
  await follow({ member: rank });
  train(2);
  assert.equal(await Promise.race([best.uploaded(), turn('uploading')]), 'uploading');
  await finish();
  await best.uploaded();
  assert.deepEqual(sent, [reportOf(1, 1)]);
});

test('the best checkpoint is uploaded only once, even if the upload is requested repeatedly', async () => {
  const { best, follow, finish, sent, seen } = aMember();
  await follow({ member: rank });
  await follow({ member: rank });
  await finish();
  await follow({ member: rank });
  best.report();
  await follow({ isTested: true });
  best.report();
  assert.deepEqual([sent, seen.started], [[2, 3, 3].map((revision) => reportOf(1, revision)), [1]]);
});

test('a trainer can upload the best checkpoint in place of the trainer that was first asked to', async () => {
  const { best, train, follow, finish, sent, seen } = aMember();
  await follow({ member: other });
  await best.uploaded();
  train(2);
  assert.deepEqual(seen.started, []);
  await follow({ member: rank });
  await finish();
  assert.deepEqual(sent, [reportOf(1, 2)]);
});

test('a trainer frees its in-memory copy of the best checkpoint when the job no longer needs the copy', async () => {
  const { best, train, follow, seen, weights } = aMember();
  await follow({ member: other, isTested: true });
  train(2);
  await follow({ isTested: true });
  best.weights()?.apply();
  assert.deepEqual([seen.disposed, weights], [[1], { applied: [1], disposed: [] }]);
  await follow(null);
  assert.deepEqual([best.weights(), seen.disposed, weights.disposed], [null, [1], [1]]);
});

test('a trainer holds no weights for a test evaluation if the job plans none', async () => {
  const { best, follow } = aMember();
  await follow({ member: other });
  assert.equal(best.weights(), null);
});

test('a queued upload of the best checkpoint is skipped when a later epoch becomes the best', async () => {
  const { train, follow, finish, sent } = aMember();
  for (const epoch of [1, 2, 3]) {
    train(epoch);
    await follow({ epoch, member: rank });
  }
  for (const _ of [1, 2, 3]) await finish();
  assert.deepEqual(sent, [reportOf(1, 1), reportOf(3, 3)]);
});

test("a trainer that lacks the best epoch's weights rejects a request to upload them", async () => {
  const { best, follow, state, seen } = aMember();
  await follow({ epoch: 0, member: other, isTested: true });
  state.changes += 1;
  await follow({ member: other, isTested: true });
  assert.deepEqual([seen.copied, best.weights()], [[], null]);
  await assert.rejects(follow({ member: rank }), { code: 'Internal' });
});

test('a failed upload of the best checkpoint is a fatal error', async () => {
  const { follow, finish, sent, failures } = aMember();
  const full = new ThawError('StorageFailed', 'disk full');
  await follow({ member: rank });
  await finish(full);
  assert.deepEqual([failures, sent], [[full], []]);
});
