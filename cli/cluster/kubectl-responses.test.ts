// Tests how commands handle kubectl's responses, using a fake. kubectl.test.ts tests the process itself.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { isOperator, servesAll } from '../commands/k8s/operators.ts';
import { untilRolledOut } from '../commands/k8s/rollout.ts';
import { wakeJob } from '../commands/upload.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { fakeKubectl } from '../testing/fake-kubectl.ts';
import { activeObject, applyJob } from './apply-job.ts';
import { nameInFile, resource, sweepResource } from './cluster-job.ts';
import { coordinatorPod } from './follow-on-cluster.ts';
import type { Kubectl } from './kubectl.ts';
import { isSelectedPod, podsOf, readPodLogs } from './pod-logs.ts';
import { makeClaim, namespaceOfClaim } from './workspace/claim.ts';

/** Responds by argument prefix and records the calls. */
function answering(answers: Readonly<Record<string, string | object>>) {
  const calls: { readonly args: string; readonly input: string }[] = [];
  const run: Kubectl['run'] = async (words, { input = '' } = {}) => {
    const args = words.join(' ');
    calls.push({ args, input });
    const start = Object.keys(answers).find((one) => args.startsWith(one));
    if (start === undefined) throw new Error(`the test has no answer for ${args}`);
    const answer = answers[start];
    return typeof answer === 'string' ? answer : JSON.stringify(answer);
  };
  return { calls, kubectl: { flags: ' -n team', run } as Kubectl };
}

const ended = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Completed' }] });
const job = { name: 'digits', resource };

test('submitting a job deletes a finished job with the same name only if --overwrite is given', async () => {
  const { kubectl, calls } = answering({ get: ended, delete: '' });
  await assert.rejects(activeObject({ ...job, kubectl }, false, 'do this'), {
    code: 'OutputConflict',
    message: /^job digits .*\(Completed\); do this$/,
  });
  assert.equal(await activeObject({ ...job, kubectl }, true, ''), null);
  assert.match(calls.at(-1)?.args ?? '', /^delete finetunejobs\.thaw\.dev digits .*--wait=true$/);
  // The trials of a sweep go before it.
  await activeObject({ ...job, resource: sweepResource, kubectl }, true, '');
  assert.match(calls.at(-1)?.args ?? '', /--cascade=foreground/);
  const underWay = answering({ get: aFineTuneJob() });
  assert.equal((await activeObject({ ...job, kubectl: underWay.kubectl }, true, ''))?.metadata.name, 'digits');
  assert.equal(underWay.calls.length, 1);
});

test('resubmitting a job keeps its current replica count unless a trainer count is given', async () => {
  const parsed = parseJobFile(aTinyJob(), 'job.yaml');
  const trainersFor = async (held: object | string, trainers?: number): Promise<unknown> => {
    const { kubectl, calls } = answering({ get: held, apply: aFineTuneJob() });
    await applyJob({ ...job, kubectl }, parsed, { trainers, overwrite: false });
    return JSON.parse(calls.at(-1)?.input ?? '').spec.trainers;
  };
  const own = (parsed.given as { spec: { trainers: object } }).spec.trainers;
  assert.deepEqual(await trainersFor(''), own);
  assert.deepEqual(await trainersFor(aFineTuneJob()), { ...own, replicas: 2 });
  assert.deepEqual(await trainersFor(aFineTuneJob(), 4), { ...own, replicas: 4 });
});

test('the CLI updates a job with client-side apply if the user created the job with kubectl apply', async () => {
  const argumentsFor = async (annotations: object): Promise<string> => {
    const held = aFineTuneJob();
    const { kubectl, calls } = answering({
      get: { ...held, metadata: { ...held.metadata, annotations } },
      apply: held,
    });
    await applyJob({ ...job, kubectl }, parseJobFile(aTinyJob(), 'job.yaml'), { overwrite: false });
    return calls.at(-1)?.args ?? '';
  };
  assert.match(await argumentsFor({}), /--server-side --field-manager=thaw --force-conflicts/);
  const byKubectl = { 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
  assert.equal(await argumentsFor(byKubectl), 'apply --filename=- --output=json');
});

test('a job file is rejected if its namespace conflicts with -n or its name is invalid in Kubernetes', () => {
  const world = { env: {}, stderr: process.stderr } as never;
  const named = (metadata: object, namespace?: string) =>
    nameInFile(world, parseJobFile(aTinyJob({ metadata: metadata as never }), 'job.yaml'), { namespace });
  assert.equal(named({ name: 'a' }).kubectl.flags, '');
  assert.equal(named({ name: 'a' }, 'other').kubectl.flags, ' -n other');
  assert.equal(named({ name: 'a', namespace: 'team' }).kubectl.flags, ' -n team');
  assert.equal(named({ name: 'a', namespace: 'team' }, 'team').kubectl.flags, ' -n team');
  assert.throws(() => named({ name: 'a', namespace: 'team' }, 'other'), /metadata\.namespace: team .*-n other/);
  assert.equal(named({ name: `a${'b'.repeat(39)}` }).name.length, 40);
  for (const name of [`a${'b'.repeat(40)}`, '1a', 'a-']) {
    assert.throws(() => named({ name }), { code: 'JobInvalid' });
  }
});

const podNamed = (name: string, role: string, ofJob = 'digits', restartCount = 0) => ({
  metadata: { name, labels: { 'thaw.dev/role': role, 'thaw.dev/job': ofJob } },
  status: { phase: 'Running', containerStatuses: [{ name: role, restartCount }] },
});

test('pod logs are labeled with process names such as coordinator, plus the trial number in a sweep', async () => {
  const items = [podNamed('d-coordinator-x', 'coordinator', 'digits', 1), podNamed('d-broker', 'broker')];
  const ofJob = await podsOf(answering({ get: { items } }).kubectl, aFineTuneJob());
  assert.deepEqual(
    ofJob.map(({ process, hasEarlier }) => [process, hasEarlier]),
    [
      ['coordinator', true],
      ['nats-server', false],
    ],
  );
  const trials = [
    { number: 1, state: 'paused' },
    { number: 3, state: 'running' },
    { number: 4, state: 'trained' },
  ];
  const sweep = { ...aFineTuneJob(), kind: 'FineTuneSweep', status: { trials, winner: 4 } } as never;
  const { kubectl, calls } = answering({ get: { items: [podNamed('d-3-trainer-x8z2q', 'trainer', 'digits-3')] } });
  const [pod] = await podsOf(kubectl, sweep);
  assert.equal(pod?.process, '3/trainer-x8z2q');
  assert.match(calls[0]?.args ?? '', /thaw\.dev\/job in \(digits-3,digits-4\)/);
  const isRequested = [undefined, 'd-3-trainer-x8z2q', '3/trainer-x8z2q', '3', 'trainer-0', '4'];
  assert.deepEqual(
    isRequested.map((one) => isSelectedPod(pod as never, one)),
    [true, true, true, true, false, false],
  );
});

test('logs of several pods are merged by timestamp, including the logs of a previous container', async () => {
  const answers = {
    'logs pod/digits-a --container=trainer --timestamps --previous': '2026-01-05T12:00:01Z first\n',
    'logs pod/digits-a': '2026-01-05T12:00:03Z third\n',
    'logs pod/digits-b': '2026-01-05T12:00:02Z second\nunable to retrieve container logs\n',
  };
  const pod = (name: string) => ({
    pod: `digits-${name}`,
    container: 'trainer',
    process: `trainer-${name}`,
    hasEarlier: name === 'a',
  });
  const lines = await readPodLogs(answering(answers).kubectl, [pod('a'), pod('b')]);
  assert.deepEqual(
    lines.map(({ process, message }) => [process, message]),
    [
      ['trainer-a', 'first'],
      ['trainer-b', 'second'],
      ['trainer-a', 'third'],
    ],
  );
});

test('after an upload, the CLI wakes a job that was waiting for data, but not an unschedulable job', async () => {
  const woken = async (reason: string, status = 'False') => {
    const held = aFineTuneJob({ conditions: [{ type: 'Running', status: status as never, reason }] });
    const { kubectl, calls } = answering({ get: held, delete: '' });
    return [await wakeJob({ ...job, kubectl }), calls.length];
  };
  assert.deepEqual(
    [await woken('NotUploaded'), await woken('Unschedulable')],
    [
      [true, 2],
      [false, 1],
    ],
  );
  assert.equal(await wakeJob({ ...job, kubectl: answering({ get: '' }).kubectl }), false);
  assert.equal(await wakeJob({ ...job, kubectl: answering({}).kubectl }), false);
});

test('the CLI refuses to create a missing PVC that has a custom name', async () => {
  const made = { metadata: { namespace: 'team' } };
  assert.equal(await namespaceOfClaim(answering({ get: made }).kubectl, 'thaw'), 'team');
  assert.equal(await namespaceOfClaim(answering({ get: '\n' }).kubectl, 'thaw'), null);
  await assert.rejects(makeClaim(answering({}).kubectl, 'mine', {} as never), {
    code: 'SourceNotFound',
    message: /PersistentVolumeClaim mine; .* only thaw /,
  });
});

test('an operator without THAW_ONLY_NAMESPACE serves all namespaces', () => {
  const deployment = (env?: readonly object[], name = 'thaw-operator') =>
    ({
      kind: 'Deployment',
      metadata: { name, labels: { 'app.kubernetes.io/name': name } },
      spec: { template: { spec: { containers: [{ image: 'x', env }] } } },
    }) as never;
  assert.deepEqual([isOperator(deployment()), isOperator(deployment([], 'other'))], [true, false]);
  assert.deepEqual(
    [undefined, [{ name: 'PATH' }], [{ name: 'PATH' }, { name: 'THAW_ONLY_NAMESPACE' }]].map((env) =>
      servesAll(deployment(env)),
    ),
    [true, true, false],
  );
});

test("waiting for a Deployment's rollout ends only when all pods are updated and available", async () => {
  const deployment = (status: object) => ({
    metadata: { name: 'o', namespace: 'n', generation: 2, annotations: {} },
    spec: { replicas: 2, selector: { matchLabels: { app: 'o' } } },
    status: { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2, ...status },
  });
  const waited = async (status: object): Promise<string> => {
    const { kubectl } = answering({ 'get deployment o': deployment(status), 'get replicasets': { items: [] } });
    return new Promise((resolve, reject) => {
      const waiting = (why: string): never => {
        resolve(why);
        // This ends the waiting, as an error of kubectl would.
        throw new Error('seen enough');
      };
      untilRolledOut(kubectl, { name: 'o', namespace: 'n', waiting }).then(() => resolve('done'), reject);
    });
  };
  assert.equal(await waited({}), 'done');
  for (const status of [
    { observedGeneration: 1 },
    { updatedReplicas: 1 },
    { replicas: 1, updatedReplicas: 1, availableReplicas: 1 },
    { replicas: 3, availableReplicas: 3 },
    { availableReplicas: 1 },
  ]) {
    assert.equal(await waited(status), 'its pod is starting');
  }
});

test('changing an immutable field of a running cluster job fails with OutputConflict', async () => {
  for (const [held, said, code] of [
    [aFineTuneJob(), 'spec.data cannot be changed', 'OutputConflict'],
    [aFineTuneJob(), 'spec.data is unknown', 'JobInvalid'],
    ['', 'spec.data cannot be changed', 'JobInvalid'],
  ] as const) {
    const { kubectl } = fakeKubectl({ get: held, apply: new ThawError('JobInvalid', said) });
    const applying = applyJob({ ...job, kubectl }, parseJobFile(aTinyJob(), 'job.yaml'), { overwrite: false });
    await assert.rejects(applying, { code, message: new RegExp(`^${said}`) });
  }
});

test("a job's pods are selected by UID, which excludes pods of an earlier job with the same name", async () => {
  const { kubectl, calls } = fakeKubectl({ 'get pods': { items: [] } });
  const { metadata } = aFineTuneJob();
  await podsOf(kubectl, aFineTuneJob());
  await coordinatorPod(kubectl, aFineTuneJob());
  const ofJob = `get pods --selector=thaw.dev/job-uid=${metadata.uid},thaw.dev/role`;
  assert.deepEqual(calls, [`${ofJob} --output=json`, `${ofJob}=coordinator --output=json`]);
});
