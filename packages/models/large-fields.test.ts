import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { largeField, writePieces } from './large-fields.ts';

test('a protobuf field built from several buffers is written as one tag, the total length and the data', async (context) => {
  const file = `${await temporaryFolder(context)}/message`;
  await writePieces(file, largeField(7, [Buffer.alloc(100, 1), Buffer.alloc(200, 2)]));
  await assert.rejects(writePieces(file, []), { code: 'EEXIST' });
  // The tag is 7 * 8 + 2, and 300 is 44 + 2 * 128.
  assert.equal(await readFile(file, 'hex'), `3aac02${'01'.repeat(100)}${'02'.repeat(200)}`);
});
