import assert from 'node:assert/strict';
import { link, symlink } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { protectInputs } from './protect-inputs.ts';

const cwd = await folderWith({ after }, { 'data/a.csv': 'a', 'data2/b.csv': 'b' });
const symlinks = { alias: 'data', 'soft.csv': 'alias/a.csv', 'data/away': '../data2', cycle: 'cycle' };
for (const [name, target] of Object.entries(symlinks)) await symlink(target, path.join(cwd, name));
await link(path.join(cwd, 'data/a.csv'), path.join(cwd, 'hard.csv'));

for (const [destination, refused, accepted] of [
  [{ writes: ['data/a.csv'] }, ['./data//a.csv', 'alias/a.csv', 'soft.csv', 'hard.csv'], ['data', 'missing', 'cycle']],
  [{ writes: ['soft.csv'], isForeign: true }, ['data/a.csv', 'data', 'alias', '.'], ['data2']],
  [{ writes: ['/dev/null', 'new.csv'] }, [], ['/dev/null', 'new.csv']],
  [{ writes: ['s3://b/x/a.csv'] }, ['s3://b/x//a.csv'], ['s3://b/x', 's3://c/x/a.csv']],
  [{ writes: ['s3://b/x/a.csv'], isForeign: true }, ['s3://b/x/', 's3://b'], ['s3://b/x/a', '.']],
  [{ deletes: ['data'] }, ['data', 'alias', 'soft.csv', 'data/away/b.csv'], ['.', 'hard.csv', 'data2/b.csv', 'cycle']],
  [{ deletes: ['alias'] }, ['alias/a.csv', 'soft.csv'], ['data/a.csv']],
  [{ deletes: ['alias/a.csv'] }, ['data/a.csv'], ['hard.csv']],
] as const) {
  it(`${JSON.stringify(destination)} conflicts with the inputs [${refused}]`, async () => {
    const check = (inputs: readonly string[]) => protectInputs({ cwd }, { option: '--out', ...destination }, inputs);
    await check(accepted);
    for (const input of refused) await assert.rejects(check([input]), { code: 'OutputConflict' }, input);
  });
}

it('inputs are not listed for a new destination', () =>
  protectInputs({ cwd }, { option: '--out', writes: ['new.csv'], deletes: ['new'] }, () => assert.fail()));
