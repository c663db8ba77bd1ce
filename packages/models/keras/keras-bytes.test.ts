import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { type Bytes, bytesInMemory, openBytes } from './keras-bytes.ts';

/** The length, and what reading up to four bytes from the second one gives. */
function readFrom(bytes: Bytes): string {
  const into = Buffer.alloc(4);
  return `${bytes.length} ${into.subarray(0, bytes.read(into, 1))}`;
}

test('reading past the end of a file, byte range or buffer returns only the available bytes', async (context) => {
  const folder = await folderWith(context, { letters: 'abcdefgh' });
  const file = openBytes(`${folder}/letters`, 'letters');
  context.after(file.close);
  const all = [file, file.part(2, 3), file.part(5, 9), bytesInMemory(Buffer.from('abc'))];
  assert.deepEqual(all.map(readFrom), ['8 bcde', '3 de', '3 gh', '3 bc']);
});

test('a Keras file that cannot be opened is reported with the file system error', async (context) => {
  const folder = await folderWith(context, { plain: '' });
  assert.throws(() => openBytes(`${folder}/plain/m.h5`, 'plain/m.h5'), {
    code: 'SourceNotFound',
    message: /file:plain\/m\.h5 cannot be read: ENOTDIR/,
  });
});
