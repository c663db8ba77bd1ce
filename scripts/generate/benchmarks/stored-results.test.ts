import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { sourcesText, storedResults } from './stored-results.ts';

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

test('the source of a table names its command and every machine that has measured a row', () => {
  const machine = { cpu: 'AMD EPYC Processor', cores: 2, node: 'v22' };
  const results = [{}, { measuredOn: { ...machine, cpu: 'Intel(R) Xeon(R)', cores: 1 } }];
  const text = sourcesText([{ benchmark: 'speed', machine, options: { passes: 2 }, results }]);
  assert.equal(text, '`npm run bench -- speed --passes 2` on 1 or 2 cores (AMD EPYC or Intel Xeon)\n');
});
