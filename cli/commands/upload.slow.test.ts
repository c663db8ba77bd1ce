// Files on their way to a workspace and back. The pod's server is the real one: for one test of each direction as the
// program behind a kubectl on PATH, for the others inside this process.

import assert from 'node:assert/strict';
import { mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { openSnapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { stringify } from 'yaml';
import { compiledProgram } from '../../test/support/compiled-program.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aFakeCluster, fakeCluster } from '../cluster/testing/fake-cluster.ts';
import { filesBelow } from '../cluster/workspace/files-below.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { type KubectlResponses, noSuchApi, workspaceResponses } from '../testing/fake-kubectl.ts';
import { type Script, scriptedCluster } from '../testing/scripted-kubectl.ts';
import { resultsCommand } from './results.ts';
import { uploadCommand } from './upload.ts';

const running = { metadata: { name: 'pod' }, status: { containerStatuses: [{ state: { running: {} } }] } };
const program = await compiledProgram('cli');
const claim = { metadata: { namespace: 'team' } };

async function aCluster(context: TestContext, answers: KubectlResponses = {}) {
  const root = await temporaryFolder(context);
  return {
    ...(await aFakeCluster(context, { ...workspaceResponses, 'get finetunejobs': '', ...answers }, root)),
    root,
  };
}

async function aClusterOfPrograms(context: TestContext, script: Script) {
  const root = await temporaryFolder(context);
  const cluster = await scriptedCluster(context, {
    'get persistentvolumeclaims': { stdout: claim },
    'get configmap thaw-operator': { stdout: { data: { image: 'thaw:7', workspaceSize: '5Gi' } } },
    'get --raw': { complaint: noSuchApi },
    create: { stdout: claim },
    'get pod': { stdout: running },
    'get finetunejobs': { stdout: '' },
    delete: {},
    exec: { runs: [process.execPath, program, 'workspace', 'serve', root] },
    ...script,
  });
  const verbs = async () =>
    (await cluster.calls()).map(({ args }) => args.filter((one) => !one.startsWith('-')).join(' '));
  return { ...cluster, root, verbs };
}

it("thaw upload sends a job's files to the cluster, skipping unchanged files", async (context) => {
  const { world, folder, root, calls, verbs } = await aClusterOfPrograms(context, {
    'get persistentvolumeclaims': [{ stdout: '' }, { stdout: claim }],
  });
  await writeTinyJob(path.join(folder, 'jobs'));
  const upload = () => uploadCommand(world).exitOverride().parseAsync(['jobs/job.yaml'], { from: 'user' });
  await upload();
  const here = (await filesBelow(path.join(folder, 'jobs'))).filter((name) => name !== 'job.yaml').sort();
  const there = (await filesBelow(root)).filter((name) => !name.startsWith('cache/')).sort();
  assert.deepEqual(there, here);
  const [made, pod] = (await calls()).filter(({ args }) => args[0] === 'create').map(({ input }) => JSON.parse(input));
  assert.equal(made.spec.resources.requests.storage, '5Gi');
  assert.equal(pod.spec.containers[0].image, 'thaw:7');
  const [removed, looked] = (await verbs()).slice(-2);
  assert.match(removed ?? '', /^delete pods thaw-workspace-\w+$/);
  assert.equal(looked, 'get finetunejobs.thaw.dev tiny', 'which may wait for the files');
  const before = world.stdoutText();
  assert.match(before, /^model: \d+ of \d+ files sent, .*\nimages: (\d+) of \1 files sent, .*\ntiny: .* pvc\/thaw\n$/);
  await upload();
  assert.match(world.stdoutText().slice(before.length), /^model: \d+ files, already .*\nimages: \d+ files, already /);
});

it("thaw upload also sends the job's Hugging Face model to the cluster's cache", async (context) => {
  const running = { type: 'Running', status: 'False', reason: 'NotUploaded', message: 'no images' };
  const waiting = { metadata: { uid: 'u1' }, status: { conditions: [running] } };
  const { world, folder, root, calls } = await aCluster(context, { 'get finetunejobs': waiting });
  const hub = await smallHub({ 'config.json': Buffer.from('{}'), 'model.safetensors': Buffer.alloc(2000) });
  await writeTinyJob(folder, { changes: { spec: { model: { source: 'hf:owner/net' } } } });
  const upload = (endpoint: string) =>
    uploadCommand({ ...world, hub: { endpoint } })
      .exitOverride()
      .parseAsync(['job.yaml'], { from: 'user' });
  await upload(hub.endpoint);
  await hub.close();
  assert.match(
    world.stdoutText(),
    /^hf:owner\/net: 4 of 4 files sent, .*\ntiny: .* in pvc\/thaw; the job starts now$/m,
  );
  const there = { cacheDirectory: path.join(root, 'cache'), hub: { endpoint: hub.endpoint }, asking: { triesMax: 1 } };
  assert.ok(await (await openSnapshot('hf:owner/net', there)).fetch('model.safetensors'));
  const woken = calls.find(({ args }) => args.includes('--selector=thaw.dev/job-uid=u1,thaw.dev/role=coordinator'));
  assert.deepEqual(woken?.args.slice(0, 2), ['delete', 'pods']);
});

it("thaw upload fails and suggests --delete if the cluster's copy of a dataset has stale images", async (context) => {
  const { world, folder, root } = await aCluster(context);
  await writeTinyJob(folder);
  const [some = ''] = await filesBelow(path.join(folder, 'images'));
  await mkdir(path.dirname(path.join(root, 'images', some)), { recursive: true });
  await writeFile(path.join(root, 'images', path.dirname(some), 'old.png'), 'old');
  await uploadCommand(world).exitOverride().parseAsync(['job.yaml'], { from: 'user' });
  assert.match(world.stderrText(), /images has 1 sample .* images\/.*old\.png; .* --delete/);
  assert.equal(world.status(), 1);
});

it('thaw results lists the job outputs on the cluster and downloads one by name', async (context) => {
  const { world, folder, root } = await aClusterOfPrograms(context, {
    'get finetunejobs': [{ stdout: { items: [] } }, { stdout: '' }],
  });
  const out = path.join(root, 'jobs', 'team', 'digits');
  const files = resultFiles(out);
  await writeJobMarker(out, { uid: '01TEST', name: 'digits', jobDigest: 'sha256:0', pid: null, state: 'Succeeded' });
  const test = { loss: 0.25, accuracy: 0.972, macroF1: 0.97, auc: 0.99, count: 500 };
  await writeFile(files.report, JSON.stringify({ weightsDigest: 'sha256:9', test, seconds: { total: 123 } }));
  await mkdir(files.blobs);
  for (const own of [path.join(files.blobs, 'state'), files.token]) await writeFile(own, 'secret');
  const results = (...args: readonly string[]) =>
    resultsCommand(world)
      .exitOverride()
      .parseAsync([...args], { from: 'user' });
  // This is the folder of a job whose FineTuneJob was deleted while it trained.
  const left = path.join(root, 'jobs', 'team', 'left');
  await writeJobMarker(left, { uid: '02TEST', name: 'left', jobDigest: 'sha256:0', pid: 7, state: 'Running' });
  await results();
  assert.match(world.stdoutText(), /^digits {2}\d{4}-\d\d-\d\d \d\d:\d\d UTC {2}succeeded {2}accuracy 97\.2 %$/m);
  assert.match(world.stdoutText(), /^left {4}\d{4}-\d\d-\d\d \d\d:\d\d UTC {2}stopped$/m);
  await rm(left, { recursive: true });
  await results('digits');
  assert.match(
    world.stdoutText(),
    /digits succeeded in 2:03\n[\s\S]*output +out\/digits\nnext +thaw predict out\/digits FILE…\n$/,
  );
  const copied = await filesBelow(path.join(folder, 'out', 'digits'), { withHidden: true });
  assert.deepEqual(copied.sort(), ['.thaw/job.json', 'report.json']);
  await assert.rejects(results('digist'), {
    code: 'SourceNotFound',
    message: / digist .* digits\?$/,
  });
  await rm(out, { recursive: true });
  await assert.rejects(results('digits'), { message: /namespace has none/ });
});

it('thaw results --delete refuses to delete an output that a job or a serving Deployment still uses', async (context) => {
  const { world, root } = await aCluster(context, {
    'get finetunejobs': ['finetunejob.thaw.dev/digits', ''],
    'get deployments/digits-serve': ['deployment.apps/digits-serve', ''],
  });
  const jobs = path.join(root, 'jobs', 'team');
  for (const name of ['digits', 'digits.1', 'digits-2']) {
    const out = path.join(jobs, name);
    await writeJobMarker(out, { uid: '01TEST', name, jobDigest: 'sha256:0', pid: null, state: 'Failed' });
    await writeFile(path.join(out, 'events.jsonl'), '');
  }
  const remove = (name: string) => resultsCommand(world).parseAsync([name, '--delete'], { from: 'user' });
  await assert.rejects(remove('digits'), { code: 'OutputConflict', message: /kubectl delete finetunejobs.*\/digits`/ });
  await assert.rejects(remove('digits'), /kubectl delete deployments\/digits-serve`/);
  await remove('digits');
  assert.equal(world.stdoutText(), 'deleted the output of digits\n');
  assert.deepEqual((await readdir(jobs)).sort(), ['digits-2', 'digits.1']);
  await remove('digits.1');
  assert.deepEqual(await readdir(jobs), ['digits-2']);
});

it('thaw results --delete refuses to delete the currently deployed run of a recurring job', async (context) => {
  const { world, root } = await aCluster(context, { 'get deployments': '' });
  const [jobs, run] = [path.join(root, 'jobs', 'team'), 'films-300131-020000'];
  await writeJobMarker(path.join(jobs, run), {
    uid: '01TEST',
    name: run,
    jobDigest: 'sha256:0',
    pid: null,
    state: 'Failed',
  });
  await writeFile(path.join(jobs, run, 'events.jsonl'), '');
  await symlink(run, path.join(jobs, 'films'));
  const remove = (name: string) => resultsCommand(world).parseAsync([name, '--delete'], { from: 'user' });
  await assert.rejects(remove(run), { code: 'OutputConflict', message: /is the served run of films;/ });
  await remove('films');
  assert.deepEqual([await readdir(jobs), await filesBelow(path.join(jobs, run))], [[run], ['events.jsonl']]);
});

it("thaw upload sends a locally generated example dataset to the cluster's cache", async (context) => {
  const { world, folder, root } = await aCluster(context);
  const made = path.join(world.cacheDirectory, 'examples', 'licences-v1');
  await mkdir(made, { recursive: true });
  await writeFile(path.join(made, 'licences.csv'), 'path,family\nmit.txt,MIT\n');
  await writeFile(path.join(made, 'mit.txt'), 'Permission is hereby granted');
  await writeFile(
    path.join(folder, 'legal.yaml'),
    'task: languageModeling\nmodel: {source: "builtin:mobilenetV2", weights: {none: {}}}\ndata: example:licences\n',
  );
  await uploadCommand(world).exitOverride().parseAsync(['legal.yaml'], { from: 'user' });
  assert.match(world.stdoutText(), /^example:licences: 2 of 2 files sent/m);
  const there = path.join(root, 'cache', 'examples', 'licences-v1');
  assert.deepEqual((await filesBelow(there)).sort(), ['licences.csv', 'mit.txt']);
});

it("thaw upload succeeds with a warning if a sweep's Hugging Face model cannot be downloaded", async (context) => {
  const cwd = await temporaryFolder(context);
  const hub = await smallHub({});
  hub.refusal = 404;
  context.after(() => hub.close());
  const calls = fakeCluster(context, {});
  const job = { task: 'imageClassification', model: 'hf:owner/net', data: 's3://bucket/pets' };
  const spec = { job, parameters: { 'train.l2': { values: [0, 0.1] } } };
  const sweep = { apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneSweep', metadata: { name: 'decay' }, spec };
  await writeFiles(cwd, { 'sweep.yaml': stringify(sweep) });
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), hub: { endpoint: hub.endpoint } };
  await uploadCommand(world).parseAsync(['sweep.yaml'], { from: 'user' });
  assert.match(world.stdoutText(), /^decay: .*nothing to upload\n$/);
  assert.match(world.stderrText(), /^warning: .*download.*hf:owner\/net/m);
  assert.deepEqual([calls, world.status()], [[], 0]);
});
