// Tests which sources `thaw upload` sends and reports, with a fake cluster.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { fakeCluster } from '../cluster/testing/fake-cluster.ts';
import { aSweepFile } from '../sweep/testing/stored-sweep.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { workspaceResponses } from '../testing/fake-kubectl.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { uploadCommand } from './upload.ts';

/** A job beside two images, whose model is the result of another job on the cluster. */
async function aJob(context: TestContext, spec: object = {}) {
  const [cwd, root] = [await temporaryFolder(context), await temporaryFolder(context)];
  await writeFiles(path.join(cwd, 'project'), {
    'job.yaml': aTinyJob({ spec: { model: { source: 'file:jobs/team/base' }, ...spec } }),
    'sweep.yaml': aSweepFile(),
    'images/cat/1.png': 'one',
    'images/dog/2.png': 'other',
  });
  fakeCluster(context, workspaceResponses, root);
  const upload = async (file: string, ...args: string[]) => {
    const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
    await uploadCommand(world).parseAsync([`project/${file}`, ...args], { from: 'user' });
    return world;
  };
  return { cwd, root, upload };
}

it("thaw upload fails if the cluster's copy of a dataset has extra samples, unless --delete is given", async (context) => {
  const { root, upload } = await aJob(context);
  await writeFiles(root, { 'images/cat/1.png': 'one', 'images/cat/8.png': '', 'images/dog/9.png': '' });
  const first = await upload('job.yaml', '--json');
  const source = { source: 'images', of: 2, files: 1, bytes: 5, others: 2, otherExample: 'images/cat/8.png' };
  assert.deepEqual(JSON.parse(first.stdoutText()), { name: 'tiny', claim: 'thaw', sources: [source] });
  assert.match(first.stderrText(), /images has 2 samples .* images\/cat\/8\.png;/);
  const second = await upload('job.yaml', '--delete');
  assert.match(second.stdoutText(), /^images: 2 files, already .*\ntiny: .* pvc\/thaw\n$/);
  assert.deepEqual([first.status(), second.status(), second.stderrText()], [1, 0, '']);
});

it("thaw upload finds a sweep's data relative to the job file, not the working directory", async (context) => {
  const { upload } = await aJob(context);
  assert.match((await upload('sweep.yaml')).stdoutText(), /^images: 2 of 2 files sent, 8 B\nsweep: all files/);
});

it('thaw upload accepts a sample named "..a.png", but rejects "../a.png" outside the job folder', async (context) => {
  const { cwd, root, upload } = await aJob(context, { data: { source: 'file:list.csv' } });
  const listWith = (name: string): string => `path,label\n${name},cat\nimages/dog/2.png,dog\n`;
  await writeFiles(cwd, { 'project/list.csv': listWith('..a.png'), 'project/..a.png': 'inside', 'a.png': 'outside' });
  await upload('job.yaml');
  assert.equal(await readFile(path.join(root, '..a.png'), 'utf8'), 'inside');
  await writeFiles(cwd, { 'project/list.csv': listWith('../a.png') });
  await assert.rejects(upload('job.yaml'), {
    code: 'DataInvalid',
    message: /list\.csv: .*a\.png; .*inside/,
  });
});

it('thaw upload also sends the dataset used to detect catastrophic forgetting', async (context) => {
  const { upload } = await aJob(context, { data: { source: 'example:unheard' }, retention: { source: 'file:images' } });
  const world = await upload('job.yaml');
  assert.match(world.stdoutText(), /^images: 2 of 2 files sent/);
  assert.match(world.stderrText(), /^warning: .*example.*"unheard"/);
});

it("thaw upload finds a CSV file's samples through the path column that the job configures", async (context) => {
  const data = { source: 'file:list.csv', columns: { path: 'shot', label: 'beast' } };
  const { cwd, upload } = await aJob(context, { data, workspace: { pvc: 'mine' } });
  await writeFiles(cwd, {
    'project/list.csv': 'path,shot,beast\nnone,images/cat/1.png,cat\nnone,images/dog/2.png,dog\n',
  });
  const left = watchScratch(context);
  assert.match((await upload('job.yaml')).stdoutText(), /^list\.csv: 3 of 3 files sent, .*\ntiny: .* in pvc\/mine\n$/);
  assert.deepEqual(left(), []);
});
