import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { readJsonFile, readResultFile, readVersionedFile } from './read-json-file.ts';

test('reading a JSON output file gives distinct errors for a missing, truncated, wrong-version or invalid file', async (context) => {
  const folder = await temporaryFolder(context);
  const text = { good: '{"version":2,"n":1}', torn: '{"version":2,', later: '{"version":3}', wrong: '{"version":2}' };
  await writeFiles(folder, text);
  const schema = z.object({ version: z.literal(2), n: z.number() });
  const read = (name: string) => readVersionedFile(path.join(folder, name), { schema, version: 2 });
  assert.deepEqual(await read('good'), { version: 2, n: 1 });
  assert.deepEqual(await readJsonFile(path.join(folder, 'wrong'), z.object({ version: z.number() })), { version: 2 });
  assert.equal((await readResultFile(path.join(folder, 'torn'))).length, 13);
  for (const [name, code, message] of [
    ['gone', 'SourceNotFound', /gone is missing/],
    ['torn', 'ModelInvalid', /torn .*JSON \(13 bytes\): .*JSON/],
    ['', 'SourceNotFound', / cannot be read: EISDIR/],
    ['later', 'VersionUnknown', /later has version 3; .* version 2$/],
    ['wrong', 'ModelInvalid', /wrong: n: /],
  ] as const) {
    await assert.rejects(read(name), { code, message });
  }
});

test('a JSON validation error lists at most three invalid fields', async (context) => {
  const folder = await folderWith(context, { list: '[1, 2, 3, 4]' });
  const file = path.join(folder, 'list');
  await assert.rejects(readJsonFile(file, z.array(z.string())), { message: /found 1; .*found 3; expected a string$/ });
  await assert.rejects(readJsonFile(file, z.string()), { message: `${file}: found a list of 4; expected a string` });
});
