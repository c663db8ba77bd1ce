import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { uploadLagMax } from '@thaw/schedule/upload-lag.ts';
import { blobOf, slowUploads } from './testing/slow-uploads.ts';
import type { StateCopy } from './uploads.ts';

/** Changes the state, copies it and asks for the copy's upload. */
async function uploadNext({ uploads, state }: ReturnType<typeof slowUploads>): Promise<StateCopy> {
  state.changes += 1;
  const copy = await uploads.copy();
  void copy.upload();
  return copy;
}

test('checkpoints are uploaded one at a time, in the order in which they were taken', async () => {
  const queue = slowUploads();
  const copies = [await uploadNext(queue), await uploadNext(queue), await uploadNext(queue)];
  for (const started of [[1], [1, 2], [1, 2, 3]]) {
    assert.deepEqual(queue.seen.started, started);
    await queue.finish();
  }
  assert.deepEqual(await Promise.all(copies.map((copy) => copy.upload())), [1, 2, 3].map(blobOf));
});

test('taking a second checkpoint makes no new in-memory copy if the training state has not changed', async () => {
  const { uploads, seen } = slowUploads();
  const [one, other] = [await uploads.copy(), await uploads.copy()];
  one.release();
  assert.deepEqual([seen.copied, seen.disposed], [[0], []]);
  other.release();
  assert.deepEqual(seen.disposed, [0]);
  await uploads.copy();
  assert.deepEqual(seen.copied, [0, 0], 'a freed copy is not reused');
});

test('an unchanged training state is not uploaded again while the stored copy exists', async () => {
  const queue = slowUploads();
  const first = await uploadNext(queue);
  assert.equal((await queue.uploads.copy()).upload(), first.upload());
  await queue.finish();
  assert.deepEqual([await (await queue.uploads.copy()).upload(), queue.seen.started], [blobOf(1), [1]]);
  queue.state.isKept = false;
  void (await queue.uploads.copy()).upload();
  await queue.finish();
  assert.deepEqual(queue.seen.started, [1, 1]);
});

for (const [size, started, disposed] of [
  ['large', [1, 3], [2]],
  ['small', [1, 2, 3], []],
] as const) {
  test(`when uploads fall behind, an outdated ${size} checkpoint is ${size === 'large' ? 'skipped' : 'uploaded'}`, async () => {
    const queue = slowUploads(size);
    for (const _ of [1, 2]) (await uploadNext(queue)).release();
    await uploadNext(queue);
    for (const _ of [1, 2, 3]) await queue.finish();
    assert.deepEqual([queue.seen.started, queue.seen.disposed], [started, disposed]);
  });
}

for (const [size, copies, when] of [
  ['small', 3, 'two uploads are queued'],
  ['large', uploadLagMax - 1, 'the running upload would become too old for the coordinator'],
] as const) {
  test(`taking a ${size} checkpoint waits for an upload to finish if ${when}`, async () => {
    const queue = slowUploads(size);
    for (let i = 0; i < copies; i++) (await uploadNext(queue)).release();
    const next = uploadNext(queue);
    await turn();
    assert.equal(queue.seen.copied.length, copies);
    await queue.finish();
    await next;
    assert.equal(queue.seen.copied.length, copies + 1);
  });
}

test('a failed checkpoint upload throws its error without blocking the next upload', async () => {
  const queue = slowUploads();
  const failed = assert.rejects((await queue.uploads.copy()).upload(), { message: 'disk full' });
  await uploadNext(queue);
  await queue.finish(new Error('disk full'));
  await failed;
  assert.deepEqual(queue.seen.started, [0, 1]);
});
