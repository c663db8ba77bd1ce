import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { locate } from './locate-source.ts';

test('a relative data source path is resolved against the folder of the job file', async (context) => {
  const folder = await folderWith(context, { 'data/a.csv': '', 'jobs/b.csv': '' });
  const directories = { baseDirectory: path.join(folder, 'jobs'), cacheDirectory: folder };
  assert.equal(await locate('file:b.csv', 'x', directories), path.join(folder, 'jobs/b.csv'));
  assert.equal(await locate('file:../data/a.csv', 'x', directories), path.join(folder, 'data/a.csv'));
  assert.equal(await locate(`file:${folder}/data`, 'x', directories), path.join(folder, 'data'));
  for (const [source, code, message] of [
    ['file:c.csv', 'SourceNotFound', new RegExp(`^x: file:c.csv .* ${folder}/jobs/c.csv\\)$`)],
    ['b.csv', 'NotSupported', /^x: found "b\.csv"; .*file:PATH/],
    ['example:nothing', 'SourceNotFound', /^x: .*"nothing"; .*mnist-digits, /],
  ] as const) {
    await assert.rejects(() => locate(source, 'x', directories), { code, message });
  }
});
