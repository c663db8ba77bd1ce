// Scheduled retraining on the test/cluster/node cluster, with an installed operator. Follows a tiny job through its
// schedule while its model is served. Takes a few minutes.
// Usage: `node --import tsx test/cluster/scenarios/retraining.ts`

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { stringify } from 'yaml';
import { reportIn } from '../../support/determinism.ts';
import { writeDiscs } from '../../support/fixtures/discs.ts';
import { writeTinyModel } from '../../support/fixtures/tiny-model.ts';
import { apply, kubectl, readJob, until } from '../kubectl.ts';
import { type RepeatingJob, seldom, withRepeatingJob } from '../repeating-job.ts';

const namespace = 'retraining';
const resources = { requests: { cpu: '50m', memory: '256Mi', 'ephemeral-storage': '100Mi' } };

await withRepeatingJob(namespace, schedule);

async function schedule(repeating: RepeatingJob): Promise<void> {
  const { folder, at, thaw, there, statusOf, change, upload, runAfter } = repeating;
  await writeTinyModel(at('model'));
  await writeDiscs(folder, { count: 300 });
  const [head = '', ...all] = (await readFile(at('discs.csv'), 'utf8')).trim().split('\n');
  const rows = [head, ...all.toSorted((a, b) => Number(a.split(',')[1]) - Number(b.split(',')[1]))];
  const job = {
    task: 'regression',
    model: { source: 'file:model', input: { preset: 'tf' } },
    data: { source: 'file:today.csv', shards: 2 },
    train: { microBatch: 4, schedule: { stages: [{ name: 'top', trainable: ['head/**', 'last(1)'], epochs: 12 }] } },
    trainers: { resources },
    repeat: { schedule: seldom, keep: 1 },
  };
  await writeFile(at('job.yaml'), stringify(job));
  await upload(rows.slice(0, 120));
  await apply(await thaw('k8s', 'manifest', 'job.yaml'), namespace);
  const first = await runAfter(undefined);
  const ask = await served(repeating);
  const answers = [await ask()];
  const asking = until('a changed prediction', 900, async () => {
    answers.push(await ask().catch((error: unknown) => `lost: ${error}`));
    return answers.at(-1) !== answers[0] || undefined;
  });

  await upload(rows);
  await change({ repeat: { schedule: '* * * * *' } });
  await until('a scheduled run', 90, async () => (await statusOf())?.repeat?.isUnderWay || undefined);
  await change({ repeat: { schedule: seldom } });
  await kubectl('scale', 'ftj/job', '-n', namespace, '--replicas=2');
  await kubectl('delete', 'pod', '-n', 'thaw-system', '--all');
  const second = await runAfter(first.lastRun);
  assert.equal(second.served, second.lastRun);
  assert.equal((await readJob(namespace, second.served ?? '')).spec.trainers.replicas, 2);
  await asking;
  assert.doesNotMatch(answers.at(-1) ?? '', /^lost/);
  console.log(`the server switched to the new model after ${answers.length - 1} requests, with no failures`);

  await there('results', 'job', '--out', 'fetched');
  await thaw('run', 'job.yaml', '--out', 'here/job');
  const [fetched, here] = [await reportIn(at('fetched')), await reportIn(at('here', 'job'))];
  assert.deepEqual([fetched.name, fetched.weightsDigest], [second.served, here.weightsDigest]);
  assert.ok(fetched.featureCache && fetched.featureCache.computed < 300 - 100, 'cached features must be reused');
  console.log(`${fetched.weightsDigest}, identical to a local run`);

  assert.match(await there('run', 'job.yaml', '--kube'), /^not served +no better than/m);
  const third = await runAfter(second.lastRun);
  const listed = JSON.parse(await there('results', '--json')).map(({ name }: { name: string }) => name);
  const kept = ['job', second.served, third.lastRun];
  const names = await kubectl('get', 'ftj', '-n', namespace, '-o', 'jsonpath={..metadata.name}');
  assert.deepEqual([listed.sort(), names.split(' ')], [kept, kept]);
  console.log(await there('status', 'job', '--kube'), await kubectl('get', 'ftj', '-n', namespace, '-o', 'wide'));
  assert.match(await there('logs', 'job', '--kube'), /coordinator/);
  await there('suspend', 'job', '--kube');
  await assert.rejects(there('run', 'job.yaml', '--kube'), /spec\.suspend/);
  await there('resume', 'job', '--kube');
  await there('cancel', 'job', '--kube');
  assert.equal(conditionOf(await readJob(namespace, 'job'), 'Failed')?.reason, 'Cancelled');
  const warned = ['get', 'events', '-n', namespace, '--field-selector=type=Warning,source=thaw-operator', '-o'];
  console.log(`warnings: ${(await kubectl(...warned, 'jsonpath={..reason}')) || 'none'}`);
}

/** Serves the job's model, and returns a function that requests a prediction for one image. */
async function served({ at, there }: RepeatingJob): Promise<() => Promise<string>> {
  await kubectl('create', 'secret', 'generic', 'job-serve', '-n', namespace, '--from-literal=token=letmein');
  await apply((await there('serve', 'job', '--kube', '--processes', '1')).replace('cpu: "1"', 'cpu: 50m'), namespace);
  await kubectl('rollout', 'status', 'deployment/job-serve', '-n', namespace, '--timeout=5m');
  const address = await kubectl('get', 'pod', '-n', namespace, '-l', 'app.kubernetes.io/name=thaw-serve', '-o', 'jsonpath={..podIP}'); // biome-ignore format: one line
  const body = await readFile(at('discs', '0001.png'));
  return async () => {
    const headers = { authorization: 'Bearer letmein' };
    const response = await fetch(`http://${address}:8080/predict`, { method: 'POST', headers, body });
    assert.equal(response.status, 200);
    return response.text();
  };
}
