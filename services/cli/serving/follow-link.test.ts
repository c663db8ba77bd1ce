import assert from 'node:assert/strict';
import { mkdir, realpath, rename, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { followLink, linkedFolder } from './follow-link.ts';

it('serves what the link leads to, and tries again what could not be opened', async (context) => {
  const folder = await realpath(await temporaryFolder(context));
  const at = (name: string): string => path.join(folder, name);
  for (const run of ['a', 'b']) await mkdir(at(run));
  await symlink('a', at('link'));
  const from = await linkedFolder(at('link'));
  await symlink('b', at('next'));
  await rename(at('next'), at('link'));
  const ending = new AbortController();
  const told: string[] = [];
  await followLink(at('link'), {
    ...{ from, signal: ending.signal, lookMilliseconds: 1 },
    async serve(run) {
      if (told.length === 0) throw new Error('no memory');
      told.push(`served ${path.basename(run)}`);
      setTimeout(() => ending.abort(), 20);
    },
    failed: (run, thrown) => void told.push(`${path.basename(run)}: ${thrown}`),
  });
  assert.deepEqual([from, told], [at('a'), ['b: Error: no memory', 'served b']]);
});
