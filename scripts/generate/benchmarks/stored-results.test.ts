import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { storedResults, versionsOf } from './stored-results.ts';

test('a missing or empty result file is an error that names it', async (context) => {
  const root = await temporaryFolder(context);
  await mkdir(path.join(root, 'bench/results'), { recursive: true });
  await assert.rejects(storedResults(root, 'speed'), /speed\.json: found no results/);
  for (const text of ['', '{}', '{"results": []}']) {
    await writeFile(path.join(root, 'bench/results/speed.json'), text);
    await assert.rejects(storedResults(root, 'speed'), /speed\.json: found no results/);
  }
});

test('every committed result file has results', async () => {
  for (const name of await readdir(path.join(repositoryRoot, 'bench/results')))
    await assert.doesNotReject(storedResults(repositoryRoot, path.basename(name, '.json')));
});

test('a figure from several results names each of their versions once', () => {
  const [older, newer] = [{ version: '0.4.0' }, { version: '0.5.0' }];
  assert.equal(versionsOf(newer, older, undefined, newer, {}), '0.4.0, 0.5.0, ≤ 0.3.0');
});
