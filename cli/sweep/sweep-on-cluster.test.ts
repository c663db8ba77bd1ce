// A sweep on its way to a cluster; only kubectl is faked.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aFakeCluster } from '../cluster/testing/fake-cluster.ts';
import { runCommand } from '../commands/run.ts';
import type { KubectlResponses } from '../testing/fake-kubectl.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';

const file = 'kind: FineTuneSweep\nspec:\n  job: tiny.yaml\n  parameters: {train.seed: {values: [1, 2]}}\n';
const resource = 'get finetunesweeps.thaw.dev rates';
const over = { status: { conditions: [{ type: 'Complete', status: 'True', reason: 'Chosen' }] } };

async function aCluster(context: TestContext, answers: KubectlResponses = {}) {
  const cluster = await aFakeCluster(context, { [resource]: '', apply: {}, ...answers });
  await writeFile(path.join(cluster.folder, 'tiny.yaml'), aTinyJob());
  await writeFile(path.join(cluster.folder, 'rates.yaml'), file);
  const run = (...args: readonly string[]) =>
    runCommand(cluster.world)
      .exitOverride()
      .parseAsync(['rates.yaml', '--kube', ...args], { from: 'user' });
  return { ...cluster, run };
}

it('a sweep is submitted to the cluster with its job file inlined and without default values', async (context) => {
  const { run, calls, world } = await aCluster(context);
  await run('-n', 'team', '--trainers', '2');
  const applied = calls.find(({ args }) => args.includes('apply'));
  const { apiVersion, metadata, spec } = JSON.parse(applied?.input ?? '{}');
  assert.deepEqual([apiVersion, metadata, spec.failuresMax], ['thaw.dev/v1alpha1', { name: 'rates' }, undefined]);
  assert.deepEqual([spec.job.task, spec.job.trainers.replicas], ['imageClassification', 2]);
  assert.match(world.stdoutText(), /next: thaw status rates --kube -n team --watch/);
  assert.equal(world.status(), 0);
});

it('a finished sweep on a cluster is replaced only with --overwrite', async (context) => {
  const { run, calls, world } = await aCluster(context, { [resource]: over, delete: '' });
  await run();
  assert.match(world.stderrText(), /OutputConflict.*--overwrite/);
  assert.equal(world.status(), 1);
  await run('--overwrite');
  const verbs = calls.map(({ args }) => args[0]);
  assert.deepEqual(verbs.slice(-2), ['delete', 'apply']);
});

it("submitting a sweep with --json prints the sweep's name and the command to watch it", async (context) => {
  const { run, world } = await aCluster(context);
  await run('--json');
  const watchCommand = 'thaw status rates --kube --watch';
  assert.deepEqual(JSON.parse(world.stdoutText()), { kind: 'sweepApplied', name: 'rates', watchCommand });
});

it('Ctrl-C while submitting a sweep exits with status 130 and prints no success message', async (context) => {
  const { run, world } = await aCluster(context);
  const calls = scriptedPrograms(context, ({ child }) => [process.emit('SIGINT', 'SIGINT'), child.end(0)]);
  await run();
  assert.deepEqual([world.stdoutText(), world.status(), calls.length], ['', 130, 1]);
});

it('the -n option overrides the namespace in the sweep file', async (context) => {
  const { run, calls, world, folder } = await aCluster(context);
  await writeFile(path.join(folder, 'rates.yaml'), `${file}metadata: {namespace: own}\n`);
  await run('--set', 'data.shards=4');
  await run('-n', 'team');
  assert.deepEqual(world.stdoutText().match(/-n \w+/g), ['-n own', '-n team']);
  const applied = calls.find(({ args }) => args.includes('apply'));
  assert.equal(JSON.parse(applied?.input ?? '{}').spec.job.data.shards, 4);
});
