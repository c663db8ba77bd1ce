import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { temporaryFolder, writeFiles } from '../test/support/fixtures/temporary-folder.ts';
import { withSources } from './test-reporter.mjs';

test('the test reporter maps stack trace locations to the source files if a source map exists', async (context) => {
  const folder = await temporaryFolder(context);
  // The second line comes from line 4, column 3.
  const map = { version: 3, sources: ['../../../a.test.ts'], names: [], mappings: 'AAAA;AAGE' };
  await writeFiles(folder, { '.cache/tests/1/a.mjs.map': JSON.stringify(map) });
  const file = path.join(folder, '.cache/tests/1/a.mjs');
  assert.equal(
    withSources(`test at ${path.relative('.', file)}:1:1\n  at f (${pathToFileURL(file)}:2:1)`),
    `test at ${folder}/a.test.ts:1:1\n  at f (${folder}/a.test.ts:4:3)`,
  );
  const dimmed = `${pathToFileURL(folder)}/\u001b[39m.cache/tests/1/a.mjs:2:1`;
  assert.equal(withSources(`at f \u001b[90m(${dimmed})`), `at f \u001b[90m(\u001b[39m${folder}/a.test.ts:4:3)`);
  const unmapped = `at ${folder}/.cache/tests/1/b.mjs:2:1`;
  assert.equal(withSources(unmapped), unmapped);
});
