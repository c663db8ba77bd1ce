import assert from 'node:assert/strict';
import { link, readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { mockMachine } from '@thaw/cli/processes/testing/mock-machine.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { InferenceContext } from '../inference-context.ts';
import { openOutput } from './open-output.ts';

async function predictionsFile(target: string) {
  const context = { world: { cwd: '/' }, scratch: '/' } as InferenceContext;
  const output = await openOutput(context, { target, option: '--csv', activity: 'writing' });
  return (chunks: Iterable<string>) => output.write({ name: output.name, chunks });
}

test('an invalid path for the predictions file is rejected before inference starts', async (context) => {
  const folder = await folderWith(context, {
    'old.csv': 'what was there before, and is longer than the answers',
    'file/x': '',
  });
  await assert.rejects(predictionsFile(path.join(folder, 'file')), { code: 'StorageFailed' });
  await assert.rejects(predictionsFile(path.join(folder, 'old.csv', 'new.csv')), { code: 'StorageFailed' });
  await symlink('old.csv', path.join(folder, 'link.csv'));
  const write = await predictionsFile(path.join(folder, 'link.csv'));
  assert.match(await readFile(path.join(folder, 'old.csv'), 'utf8'), /^what was there/);
  await write([]);
  const written = await readFile(path.join(folder, 'old.csv'), 'utf8');
  assert.ok(!written.includes('before'));
  const inNewFolder = path.join(folder, 'a/b/new.csv');
  await (await predictionsFile(inNewFolder))([]);
  assert.equal(await readFile(inNewFolder, 'utf8'), written);
});

test('an existing predictions file is replaced atomically', async (context) => {
  const folder = await temporaryFolder(context);
  const [file, held] = [path.join(folder, 'a.csv'), path.join(folder, 'held')];
  await writeFiles('/', { [file]: 'before' });
  await link(file, held);
  await (await predictionsFile(file))(['"file"\n', '"a"\n']);
  assert.deepEqual([await readFile(file, 'utf8'), await readFile(held, 'utf8')], ['"file"\n"a"\n', 'before']);
});

for (const [what, readOnly, name] of [
  ['a file', 'old.csv', 'old.csv'],
  ['a new file in a folder', '', 'new.csv'],
] as const) {
  test(`${what} that is not writable is rejected before predicting`, async (context) => {
    const folder = await folderWith(context, { 'old.csv': '' });
    mockMachine(context, { readOnly: path.join(folder, readOnly) });
    await assert.rejects(predictionsFile(path.join(folder, name)), { code: 'StorageFailed' });
  });
}

test('a write that fails halfway keeps the earlier file, and leaves nothing else', async (context) => {
  const folder = await folderWith(context, { 'a.csv': 'before' });
  function* chunks() {
    yield 'half';
    throw new Error('interrupted');
  }
  await assert.rejects((await predictionsFile(path.join(folder, 'a.csv')))(chunks()), { code: 'StorageFailed' });
  assert.deepEqual([await readdir(folder), await readFile(path.join(folder, 'a.csv'), 'utf8')], [['a.csv'], 'before']);
});
