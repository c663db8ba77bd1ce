import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { type FileBatch, openReaders } from './file-readers.ts';
import { readFiles } from './file-stamps.ts';

test('hashing files in a worker thread gives the same results as in the main thread', async (context) => {
  const folder = await folderWith(context, { all: Uint8Array.from({ length: 300 }, (_, i) => i) });
  const file = path.join(folder, 'all');
  const readers = openReaders(1000);
  context.after(() => readers.close());
  const parts: FileBatch[] = [];
  const places = { length: 258, fileAt: () => file, pieceAt: (index: number) => [index, 2] as const, digests: true };
  await readers.each(places, (part) => parts.push(part));
  const last = readFiles({ files: [file, file], pieces: Float64Array.of(256, 2, 257, 2), digests: true });
  assert.deepEqual([parts.length, parts[1]], [2, { start: 256, ...last }]);
  await assert.rejects(
    readers.each({ length: 1, fileAt: () => `${file}-gone`, digests: false }, () => {}),
    {
      code: 'SourceNotFound',
      message: /all-gone cannot be read: ENOENT/,
    },
  );
});
