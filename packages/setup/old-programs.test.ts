import assert from 'node:assert/strict';
import { readdir, utimes } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { dropOldPrograms } from './old-programs.mjs';

test('setup deletes old program builds a week after their last use, but keeps the current build', async (context) => {
  const directory = await temporaryFolder(context);
  for (const [name, days] of Object.entries({ current: 30, recent: 6.9, unused: 7.1 })) {
    await writeFiles(directory, { [`${name}/cli.cjs`]: '' });
    const used = new Date(Date.now() - days * 24 * 3_600_000);
    await utimes(path.join(directory, name), used, used);
  }
  dropOldPrograms(directory, ['current']);
  assert.deepEqual((await readdir(directory)).sort(), ['current', 'recent']);
});
