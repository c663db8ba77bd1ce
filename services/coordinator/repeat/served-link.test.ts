import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { requireLinkPath, servedRun, serveRun } from './served-link.ts';
import { once, runOf, writeRun } from './testing/some-runs.ts';

it('the serving symlink resolves only to an existing run of the same job', async (context) => {
  const folder = await temporaryFolder(context);
  const link = path.join(folder, 'films');
  assert.equal(await servedRun(link), null);
  for (const [run, served] of [
    ['songs-300101-020000', null],
    [runOf(1), runOf(1)],
    [runOf(2), runOf(2)],
  ] as const) {
    await writeRun(path.join(folder, run));
    await serveRun(link, run);
    assert.equal(await servedRun(link), served);
  }
  await rm(path.join(folder, runOf(2)), { recursive: true });
  assert.equal(await servedRun(link), null);
  await requireLinkPath(link);
  assert.deepEqual((await readdir(folder)).sort(), ['films', runOf(1), 'songs-300101-020000']);
});

it("an existing output folder at the serving symlink's path is renamed to NAME.1", async (context) => {
  const folder = await temporaryFolder(context);
  const link = await writeRun(path.join(folder, 'films'), once);
  await requireLinkPath(link);
  assert.deepEqual(await readdir(folder), ['films']);
  await writeRun(path.join(folder, runOf(1)));
  await serveRun(link, runOf(1));
  assert.deepEqual((await readdir(folder)).sort(), ['films', runOf(1), 'films.1']);
  assert.equal(await servedRun(link), runOf(1));
});

it('a serving symlink path is rejected if an unrelated folder is there or its parent is a file', async (context) => {
  const folder = await folderWith(context, { 'films/holiday.mp4': '', file: '' });
  await assert.rejects(requireLinkPath(path.join(folder, 'films')), { code: 'OutputConflict' });
  await assert.rejects(requireLinkPath(path.join(folder, 'file', 'films')), { code: 'StorageFailed' });
});

it('the parent folder of the serving symlink is created before the first run', async (context) => {
  const out = path.join(await temporaryFolder(context), 'out');
  await requireLinkPath(path.join(out, 'films'));
  assert.deepEqual(await readdir(out), []);
});
