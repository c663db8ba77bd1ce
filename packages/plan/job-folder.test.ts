import assert from 'node:assert/strict';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { folderWith, temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { jobFolder, withMovedHint } from './job-folder.ts';

test("a run's model and data files are found after its project folder was moved", async (context) => {
  const folder = await temporaryFolder(context);
  const [old, moved] = [path.join(folder, 'old'), path.join(folder, 'disk', 'new')];
  await mkdir(path.join(old, 'out', 'small'), { recursive: true });
  await writeFile(path.join(old, 'list.csv'), '');
  const jobText = aTinyJob({
    spec: { model: { source: 'hf:timm/resnet18.a1_in1k' }, data: { source: 'file:list.csv' } },
  });
  const given = { jobText, fileName: 'job.yaml', baseDir: old };
  assert.equal(jobFolder(given, path.join(old, 'out', 'small')), old);
  await mkdir(path.dirname(moved));
  await rename(old, moved);
  assert.equal(jobFolder(given, path.join(moved, 'out', 'small')), moved);
  // A run outside the project gives no hint of the project's location.
  assert.equal(jobFolder(given, path.join(folder, 'out')), old);
});

test('only a SourceNotFound error gets a hint on how to resume a project that was moved', () => {
  const { code, message } = withMovedHint(new ThawError('SourceNotFound', 'no photos'), '/out/a b') as ThawError;
  assert.equal(code, 'SourceNotFound');
  assert.match(message, /^no photos; .*`thaw run JOB --resume '\/out\/a b'`/);
  for (const other of [new ThawError('JobInvalid', 'no'), new Error('no')])
    assert.equal(withMovedHint(other, '/out'), other);
});

test("a moved project is located by searching upward from the output folder for the job's input files", async (context) => {
  const folder = await folderWith(context, {
    model: '',
    'set.csv': '',
    'a/model': '',
    'a/set.csv': '',
    'a/b/model': '',
    'a/b/images': '',
  });
  const given = {
    jobText: aTinyJob(),
    fileName: 'job.yaml',
    set: ['data.source=file:set.csv'],
    baseDir: path.join(folder, 'gone'),
  };
  assert.equal(jobFolder(given, path.join(folder, 'a/b/out')), path.join(folder, 'a'));
});

test('a moved project is located by its model if its dataset was deleted', async (context) => {
  const folder = await folderWith(context, { 'a/model': '' });
  const given = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: path.join(folder, 'gone') };
  assert.equal(jobFolder(given, path.join(folder, 'a/b/out')), path.join(folder, 'a'));
});
