import assert from 'node:assert/strict';
import { mkdir, realpath, rename, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { followLink, linkedFolder } from './follow-link.ts';

it('the model server retries a failed reload after the model symlink has changed', async (context) => {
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
    from,
    signal: ending.signal,
    pollMilliseconds: 1,
    async serve(run) {
      if (told.length === 0) throw new Error('no memory');
      told.push(`served ${path.basename(run)}`);
      setTimeout(() => ending.abort(), 20);
    },
    failed: (run, thrown) => void told.push(`${path.basename(run)}: ${thrown}`),
  });
  assert.deepEqual([from, told], [at('a'), ['b: Error: no memory', 'served b']]);
});

it("the server waits for a dangling model symlink's target before trying to load it", async (context) => {
  const folder = await temporaryFolder(context);
  const [link, run] = [path.join(folder, 'link'), path.join(folder, 'run')];
  await symlink('run', link);
  const pauses = withoutPauses(context);
  const ending = new AbortController();
  const tried: string[] = [];
  const following = followLink(link, {
    from: path.join(folder, 'earlier'),
    signal: ending.signal,
    serve: () => Promise.reject(new Error('no memory')),
    failed(one) {
      tried.push(one);
      ending.abort();
    },
  });
  while (pauses.length < 2) await turn();
  await mkdir(run);
  await following;
  assert.deepEqual([tried, pauses[0], pauses.at(-1)], [[run], 2000, 60_000]);
  assert.equal(await linkedFolder(run), run);
});

it('the model server waits one minute before retrying a failed model reload', async (context) => {
  const folder = await temporaryFolder(context);
  const link = path.join(folder, 'link');
  await mkdir(path.join(folder, 'run/model'), { recursive: true });
  await symlink('run', link);
  const pauses = withoutPauses(context);
  const ending = new AbortController();
  await followLink(link, {
    from: path.join(folder, 'earlier'),
    signal: ending.signal,
    failed: () => undefined,
    serve: async () => (pauses.length === 1 ? Promise.reject(new Error('no memory')) : ending.abort()),
  });
  assert.deepEqual(pauses, [2000, 60_000, 2000]);
  assert.equal(await linkedFolder(path.join(link, 'model')), path.join(link, 'model'));
});
