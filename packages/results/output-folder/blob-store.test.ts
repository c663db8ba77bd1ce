import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { type BlobStore, diskBlobStore } from './blob-store.ts';

let folder = '';
let store: BlobStore;

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-blobs-'));
  store = diskBlobStore(path.join(folder, 'blobs'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

it('the blob store returns a stored blob, whole or from an offset', async () => {
  const digest = await store.put('hello blob');
  assert.equal(digest, digestOf('hello blob'));
  assert.equal(Buffer.from(await store.read(digest)).toString(), 'hello blob');
  const chunks: Buffer[] = [];
  for await (const chunk of store.stream(digest, 6)) chunks.push(chunk);
  assert.equal(Buffer.concat(chunks).toString(), 'blob');
});

it('the blob writer hashes chunks as they arrive and leaves no temporary file', async () => {
  const stored = await store.write(async (append) => {
    await append(Buffer.from('hello '));
    await append(Buffer.from('blob'));
  });
  assert.deepEqual(stored, { digest: digestOf('hello blob'), bytes: 10 });
  const aborted = store.write((append) => append(Buffer.from('half')).then(() => assert.fail('cut off')));
  await assert.rejects(aborted, { message: 'cut off' });
  assert.deepEqual(await readdir(path.join(folder, 'blobs')), [digestOf('hello blob').replace(':', '-')]);
});

it('the blob store deletes a truncated blob and reports BlobCorrupt', async () => {
  const digest = await store.put('hello blob');
  await writeFile(path.join(folder, 'blobs', digest.replace(':', '-')), 'hello');
  const again = diskBlobStore(path.join(folder, 'blobs'));
  await assert.rejects(again.read(digest), { code: 'BlobCorrupt' });
  await assert.rejects(again.read(digest), { code: 'BlobNotFound' });
  assert.equal(await again.put('hello blob'), digest);
});

it('removeOthers deletes every blob except the listed ones', async () => {
  const [kept, other] = [await store.put('needed'), await store.put('left over')];
  await store.removeOthers(new Set([kept]));
  assert.equal(Buffer.from(await store.read(kept)).toString(), 'needed');
  assert.deepEqual(await readdir(path.join(folder, 'blobs')), [kept.replace(':', '-')]);
  await assert.rejects(store.verify(other), { code: 'BlobNotFound' });
});

it('a pending blob deletion is cancelled if the same blob is stored again', async () => {
  const digest = await store.put('equal states');
  const [first, second] = [store.remover(digest), store.remover(digest)];
  await first();
  await assert.rejects(store.verify(digest), { code: 'BlobNotFound' });
  await store.putPieces([Buffer.from('equal states')]);
  await second();
  assert.equal(await store.verify(digest), 12);
  const late = store.remover(digest);
  await store.put('equal states');
  await late();
  assert.equal(await store.verify(digest), 12, 'also where it did not have to be written again');
  const kept = store.remover(digest);
  assert.equal(await store.keep(digest), true);
  await kept();
  assert.equal(await store.verify(digest), 12, 'also where it was only said to be needed');
  await store.remover(digest)();
  assert.equal(await store.keep(digest), false);
});

it('the blob store never reads a file outside its folder', async () => {
  await writeFile(path.join(folder, 'outside'), 'not a blob');
  const digest = 'sha256:/../../outside';
  for (const read of [store.verify, store.read, store.file])
    await assert.rejects(read(digest), { code: 'BlobNotFound' });
  assert.throws(() => store.stream(digest, 0), { code: 'BlobNotFound' });
});

it('a failed blob write reports the path', async () => {
  await writeFile(path.join(folder, 'file'), '');
  const misplaced = diskBlobStore(path.join(folder, 'file', 'blobs'));
  await assert.rejects(misplaced.put('x'), { message: /storing a blob.*file.*blobs: .*is a file/ });
});

it('a blob that is generated on demand is generated only once for concurrent readers', async () => {
  const digest = digestOf('hello blob');
  let made = 0;
  store.offer(digest, () => {
    made += 1;
    return [Buffer.from('hello '), Buffer.from('blob')];
  });
  assert.deepEqual([await store.has(digest), await store.has(digestOf('other')), made], [true, false, 0]);
  assert.deepEqual(await Promise.all([store.verify(digest), store.verify(digest)]), [10, 10]);
  assert.equal(Buffer.from(await store.read(digest)).toString(), 'hello blob');
  assert.equal(made, 1);
});

it('a lazily generated blob cannot be read if generating it throws or produces the wrong content', async () => {
  const [digest, broken] = [digestOf('hello blob'), digestOf('half')];
  store.offer(broken, function* () {
    yield Buffer.from('ha');
    throw new Error('the model is gone');
  });
  await assert.rejects(store.verify(broken), /the model is gone/);
  assert.deepEqual(await readdir(path.join(folder, 'blobs')), []);
  store.offer(digest, () => [Buffer.from('hello')]);
  await assert.rejects(store.verify(digest), { code: 'BlobCorrupt' });
});

it('the error for a malformed digest quotes the first 100 characters and the expected format', async () => {
  await assert.rejects(store.verify('x'.repeat(999)), {
    message: /^found "x{100}"; expected sha256: and 64 hex digits$/,
  });
});

it('deleting unused blobs spares a blob that is still being written', async () => {
  const { digest } = await store.write(async (append) => {
    await append(Buffer.from('late'));
    await store.removeOthers(new Set());
  });
  assert.equal(await store.verify(digest), 4);
});

it('a blob that reads back with different bytes after writing is rejected and deleted', async () => {
  const blobs = path.join(folder, 'blobs');
  let temporary = '';
  const writing = store.write(async (append) => {
    await append(Buffer.from('right'));
    temporary = path.join(blobs, ...(await readdir(blobs)));
    await writeFile(temporary, 'wrong');
  });
  await Promise.allSettled([writing]);
  await assert.rejects(writing, {
    code: 'BlobCorrupt',
    message: `${temporary} reads back with digest ${digestOf('wrong')}; expected ${digestOf('right')}`,
  });
  assert.deepEqual(await readdir(blobs), []);
});

it('storing an existing blob rewrites its file only if the file is corrupt', async () => {
  const bytes = Uint8Array.of(0, 255, 128);
  const digest = await store.put(bytes);
  const file = path.join(folder, 'blobs', digest.replace(':', '-'));
  const { ino } = await stat(file);
  await store.put(bytes);
  assert.equal((await stat(file)).ino, ino);
  await writeFile(file, 'x');
  await store.put(bytes);
  assert.deepEqual(await store.read(digest), bytes);
});

it('generating an on-demand blob is retried after a failure', async () => {
  const digest = digestOf('hello');
  const outcomes = [() => assert.fail('the disk is busy'), () => [Buffer.from('hello')]];
  store.offer(digest, function* () {
    yield* outcomes.shift()?.() ?? [];
  });
  await assert.rejects(store.verify(digest), /the disk is busy/);
  assert.equal(await store.verify(digest), 5);
});

it('removing a blob that does not exist succeeds', async () => {
  await assert.doesNotReject(store.remover(digestOf('never stored')));
});
