import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { parseModelJson, readModelFile, readModelJson } from './model-file.ts';

test('readModelFile reads a regular file within the size limit, and rejects larger files and folders', async (context) => {
  const folder = await folderWith(context, { weights: 'four' });
  const file = path.join(folder, 'weights');
  assert.equal(String(await readModelFile(file, 'it', 4)), 'four');
  await assert.rejects(readModelFile(file, 'it', 3), {
    code: 'ModelInvalid',
    message: 'it: found 4 bytes; expected at most 3',
  });
  await assert.rejects(readModelFile(folder, 'it'), { code: 'SourceNotFound', message: /^it .*not a file/ });
});

test('model JSON may have a byte order mark, and is rejected if it is not Unicode', async (context) => {
  const json = '{"id2label": {"0": "Käfer"}}';
  const marked = `\uFEFF${json}`;
  const files = { marked, wide: Buffer.from(marked, 'utf16le'), latin: Buffer.from(json, 'latin1') };
  const folder = await folderWith(context, files);
  for (const name of ['marked', 'wide']) assert.deepEqual(await readModelJson(`${folder}/${name}`), JSON.parse(json));
  await assert.rejects(readModelJson(`${folder}/latin`), { code: 'ModelInvalid', message: /latin: .*UTF-8/ });
});

test('model JSON may be nested at most 200 levels deep', () => {
  const nested = (depth: number): string => `${'['.repeat(depth)}null${']'.repeat(depth)}`;
  assert.equal(JSON.stringify(parseModelJson(nested(200), 'it')), nested(200));
  assert.throws(() => parseModelJson(nested(201), 'it'), { code: 'ModelInvalid', message: /^it: found JSON nested/ });
});
