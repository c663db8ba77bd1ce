import assert from 'node:assert/strict';
import { appendFile, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { blobChunkBytes } from '@thaw/common/wire/client/blob-client.ts';
import { filesOpenIn } from '../../../../test/support/files-open-in.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { growingBlob } from './growing-blob.ts';

/** A blob in a folder that was not there before. */
async function aBlob(context: TestContext) {
  const folder = path.join(await temporaryFolder(context), 'cache', 'blobs');
  const place = { part: path.join(folder, 'part'), file: path.join(folder, 'whole') };
  return { ...place, folder, blob: await growingBlob(place) };
}

test('a blob can be streamed to a reader while it is still downloading', async (context) => {
  const { blob, folder, file } = await aBlob(context);
  const reading = blob.read(1, 6);
  const first = reading.next();
  await blob.append(Buffer.from('abc'));
  assert.equal(`${(await first).value}`, 'bc');
  await blob.append(Buffer.from('def'));
  await blob.finish();
  assert.equal(`${(await reading.next()).value}`, 'def');
  assert.equal((await reading.next()).done, true);
  assert.deepEqual([await readdir(folder), await readFile(file, 'utf8')], [['whole'], 'abcdef']);
  assert.deepEqual(await filesOpenIn(folder), []);
});

test('reading a partly downloaded blob returns only its complete pieces', async (context) => {
  const { blob, part, folder } = await aBlob(context);
  await blob.append(Buffer.alloc(blobChunkBytes + 2));
  await appendFile(part, 'half a piece');
  const lengths: number[] = [];
  for await (const { length } of blob.read(0, blobChunkBytes + 2)) lengths.push(length);
  assert.deepEqual(lengths, [blobChunkBytes, 2]);
  await blob.append(Buffer.from('a piece'));
  await blob.abandon('its source is gone');
  assert.deepEqual(await filesOpenIn(folder), []);
});
