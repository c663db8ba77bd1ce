import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { utimes } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { claimOutput, writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { fakeCluster } from '../cluster/testing/fake-cluster.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { type KubectlResponses, workspaceResponses } from '../testing/fake-kubectl.ts';
import { downloadFolder, resultsCommand } from './results.ts';

test('thaw results downloads to a folder ending in "-cluster" if a local run occupies the default folder', async (context) => {
  const folder = await temporaryFolder(context);
  const [free, own, copied] = ['free', 'own', 'copied'].map((name) => path.join(folder, name)) as [
    string,
    string,
    string,
  ];
  const claim = { name: 'digits', jobDigest: 'sha256:00', overwrite: false };
  await claimOutput(own, { ...claim, uid: '01JFW3Z8M7Q4X2T5R6Y9B0C1DE' });
  await claimOutput(copied, { ...claim, uid: '0b5f7c1e-3f0a-4c55-9d0e-6f1f8f0f2a11' });
  assert.deepEqual(await Promise.all([free, own, copied].map(downloadFolder)), [free, `${own}-cluster`, copied]);
});

test('thaw results rejects a job that is still training, without starting a workspace pod', async (context) => {
  const cwd = await temporaryFolder(context);
  const calls = fakeCluster(context, { 'get finetunejobs': aFineTuneJob() });
  const copying = resultsCommand(capturedWorld({ cwd, cacheDirectory: cwd })).parseAsync(['digits', '-n', 'team'], {
    from: 'user',
  });
  const message = /^digits .*`thaw status digits --kube -n team`/;
  await assert.rejects(copying, { code: 'SourceNotFound', message });
  assert.ok(calls.every(({ args }) => args.includes('get')));
});

const complete = [{ type: 'Complete', reason: 'Trained' }] as const;

/** A cluster whose workspace has outputs in these states. It has no jobs unless `answers` lists some. */
async function aCluster(
  context: TestContext,
  stored: Readonly<Record<string, string>>,
  answers: KubectlResponses = {},
) {
  const [cwd, root] = [await temporaryFolder(context), await temporaryFolder(context)];
  const report = { task: 'imageClassification', test: { loss: 1, accuracy: 0.75 }, seconds: { total: 5 } };
  for (const [minute, [name, state]] of Object.entries(stored).entries()) {
    const files = resultFiles(path.join(root, 'jobs/team', name));
    const mark = { version: 1, uid: `uid-of-${name}`, name, jobDigest: 'sha256:0', pid: null, state };
    await writeFiles('/', { [files.jobMark]: JSON.stringify(mark), [files.report]: JSON.stringify(report) });
    await utimes(files.jobMark, 60 * minute, 60 * minute);
  }
  const calls = fakeCluster(context, { ...workspaceResponses, 'get finetunejobs': '', ...answers }, root);
  const results = async (...args: string[]): Promise<string> => {
    const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
    const command = resultsCommand(world)
      .exitOverride()
      .configureOutput({ writeErr: () => undefined });
    await command.parseAsync(args, { from: 'user' });
    return world.stdoutText();
  };
  const claims = () =>
    calls.flatMap(({ isRequested }) => /^get persistentvolumeclaims (\S+)/.exec(isRequested)?.[1] ?? []);
  return { cwd, root, results, claims };
}

test('thaw results lists a job as "stopped" if the job ended without recording its outcome', async (context) => {
  const items = [aFineTuneJob(), { ...aFineTuneJob({ conditions: complete }), metadata: { name: 'over' } }];
  const jobs = { 'get finetunejobs': [{ items }, new ThawError('SetupMissing', 'no such kind')] };
  const { results, claims } = await aCluster(context, { a: 'Succeeded', over: 'Running', digits: 'Running' }, jobs);
  assert.deepEqual((await results()).split('\n'), [
    'digits  1970-01-01 00:02 UTC  running',
    'over    1970-01-01 00:01 UTC  stopped',
    'a       1970-01-01 00:00 UTC  succeeded  accuracy 75.0 %',
    '',
  ]);
  const listed: { state: string }[] = JSON.parse(await results('--json', '--pvc', 'mine'));
  assert.deepEqual(
    listed.map(({ state }) => state),
    ['Running', 'Running', 'Succeeded'],
  );
  assert.deepEqual(claims(), ['thaw', 'mine']);
});

test('thaw results prints "no job outputs" if the cluster has none', async (context) => {
  const { results } = await aCluster(context, {}, { 'get finetunejobs': { items: [] } });
  assert.match(await results(), /no job outputs/);
});

test("thaw results does not replace a local run's output with a download unless --overwrite is given", async (context) => {
  const job = aFineTuneJob({ conditions: complete, spec: { workspace: { pvc: 'mine' } } as never });
  const { cwd, results, claims } = await aCluster(context, { digits: 'Succeeded' }, { 'get finetunejobs': job });
  const own = path.join(cwd, 'out/digits');
  await writeJobMarker(own, { uid: '01TEST', name: 'digits', jobDigest: 'sha256:1', pid: null, state: 'Succeeded' });
  assert.match(await results('digits'), /\nnext +thaw predict out\/digits-cluster FILE…\n$/);
  assert.equal(JSON.parse(await results('digits', '--json', '--pvc', 'other')).out, `${own}-cluster`);
  await assert.rejects(results('digits', '--out', 'out/digits'), { code: 'OutputConflict' });
  assert.equal(JSON.parse(await results('digits', '--json', '--overwrite')).out, own);
  assert.deepEqual(claims(), ['mine', 'other', 'mine', 'mine']);
});

test("thaw results can download and delete an earlier job's output while another job is training", async (context) => {
  const { results } = await aCluster(context, { 'digits.1': 'Failed' }, { 'get finetunejobs': aFineTuneJob() });
  assert.match(
    await results('digits.1'),
    /^digits\.1 failed\noutput +out\/digits\.1\nnext +`thaw run JOB --kube --overwrite`/,
  );
  await assert.rejects(results('--delete'), { message: /'--delete' .*job name$/ });
  assert.equal(await results('digits.1', '--delete', '--json'), '{"deleted":"digits.1"}\n');
  await assert.rejects(results('digits.1'), { message: /no output of digits\.1 / });
});

test("thaw results can download a recurring job's deployed model while a newer run is training", async (context) => {
  const job = aFineTuneJob({ status: { repeat: { isUnderWay: true, served: 'digits-1' } } });
  const { results } = await aCluster(context, { digits: 'Succeeded' }, { 'get finetunejobs': job });
  assert.match(await results('digits'), /^digits succeeded/);
});

test('thaw results downloads the best trial of a sweep, once the sweep has finished', async (context) => {
  const status = { best: { job: 'rates-3' } } as never;
  const sweeps = [aFineTuneJob({ status }), aFineTuneJob({ status, conditions: complete }), ''];
  const { results } = await aCluster(context, { 'rates-3': 'Succeeded' }, { 'get finetunesweeps': sweeps });
  await assert.rejects(results('rates'), { message: /sweep rates .*`thaw status rates --kube`/ });
  assert.match(await results('rates'), /^rates-3 succeeded/);
});

test('thaw results leaves checkpoints out of the download unless --blobs is given', async (context) => {
  const { cwd, root, results } = await aCluster(context, { digits: 'Failed' });
  await writeFiles(resultFiles(path.join(root, 'jobs/team/digits')).blobs, { state: 'trained' });
  const state = path.join(resultFiles(path.join(cwd, 'out/digits')).blobs, 'state');
  await results('digits');
  assert.equal(existsSync(state), false);
  await results('digits', '--blobs');
  assert.equal(existsSync(state), true);
});

test('thaw results --delete suggests a similar name if the named output does not exist', async (context) => {
  const { results } = await aCluster(context, { digits: 'Failed' }, { 'get deployments': '' });
  await assert.rejects(results('digist', '--delete'), { message: / digist .* digits\?$/ });
  for (const other of ['--out=a', '--overwrite', '--blobs']) {
    await assert.rejects(results('digits', '--delete', other), { code: 'commander.conflictingOption' });
  }
  assert.equal(await results('digits', '--delete'), 'deleted the output of digits\n');
});

test('thaw results --overwrite does not delete the job file that it was given', async (context) => {
  const { cwd, results } = await aCluster(context, { digits: 'Failed' });
  await results('digits');
  await writeFiles(cwd, { 'out/digits/best.yaml': aTinyJob({ metadata: { name: 'digits' } }) });
  await assert.rejects(results('out/digits/best.yaml', '--overwrite'), { code: 'OutputConflict' });
});
