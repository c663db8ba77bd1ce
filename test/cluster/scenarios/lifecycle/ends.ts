// The ways a user can end or suspend a job, and the resources that remain afterwards.

import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, defaultClaim, resultFolder } from '@thaw/cluster/names.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { apply, kubectl, readJob, until, untilCondition } from '../../kubectl.ts';
import { smallJob } from '../../small-job.ts';

const startSeconds = 300;
const endSeconds = 600;
const goneSeconds = 90;

/** Weights digest of an undisturbed run: from the case `deleted`, or from an earlier run. */
let expectedDigest = process.env.EXPECTED_DIGEST ?? '';

/** A job is deleted after its TTL, with everything that it owns. */
async function expired(namespace: string): Promise<string> {
  const ttlSecondsAfterFinished = 5;
  const data = { source: 'example:nothing', shards: 8 };
  await apply(await smallJob('digits', { data, ttlSecondsAfterFinished }), namespace);
  const job = await until('job failure', startSeconds, async () => {
    const found = await readJob(namespace, 'digits');
    return conditionOf(found, 'Failed') && found;
  });
  await until('deletion of the expired job', goneSeconds, async () => {
    const left = await kubectl('get', 'ftj', '-n', namespace, '-o', 'name');
    return left === '' || undefined;
  });
  const seconds = (Date.now() - new Date(job.status?.completionTime ?? '').getTime()) / 1000;
  assert.ok(seconds >= ttlSecondsAfterFinished, `the job was deleted after only ${seconds} s`);
  await onlyWorkspaceLeft(namespace);
  return `deleted ${seconds.toFixed(0)} s after finishing; only the workspace remains`;
}

/** Cancels a job whose trainers are unschedulable. */
async function cancelled(namespace: string): Promise<string> {
  const trainers = { replicas: 2, resources: { requests: { cpu: 1000 } } };
  const waiting = await smallJob('digits', { trainers });
  await apply(waiting, namespace);
  await until('unschedulable trainers', startSeconds, async () => {
    const running = conditionOf(await readJob(namespace, 'digits'), 'Running');
    return running?.reason === 'Unschedulable' || undefined;
  });
  const started = performance.now();
  await kubectl('annotate', 'ftj/digits', `${annotations.cancelled}=enough of it`, '-n', namespace);
  const over = await untilCondition(await readJob(namespace, 'digits'), 'Failed', startSeconds);
  const end = conditionOf(over, 'Failed');
  assert.deepEqual([over.status?.state, end?.reason], ['Cancelled', 'Cancelled']);
  assert.match(end?.message ?? '', /enough of it/);
  return `Cancelled after ${((performance.now() - started) / 1000).toFixed(0)} s: ${end?.message}`;
}

async function late(namespace: string): Promise<string> {
  const activeDeadlineSeconds = 5;
  await apply(await smallJob('digits', { activeDeadlineSeconds }), namespace);
  const over = await untilCondition(await readJob(namespace, 'digits'), 'Failed', startSeconds);
  assert.equal(conditionOf(over, 'Failed')?.reason, 'DeadlineExceeded');
  const { status } = over;
  const [start, end] = [status?.startTime, status?.completionTime].map((time) => new Date(time ?? '').getTime());
  const seconds = ((end ?? Number.NaN) - (start ?? Number.NaN)) / 1000;
  assert.ok(seconds >= activeDeadlineSeconds && seconds < activeDeadlineSeconds + 10, `the job ran for ${seconds} s`);
  return `DeadlineExceeded after ${seconds.toFixed(1)} s of training (deadline ${activeDeadlineSeconds} s)`;
}

async function deleted(namespace: string): Promise<string> {
  await apply(await smallJob('digits'), namespace);
  const job = await untilCondition(await readJob(namespace, 'digits'), 'Complete', startSeconds + endSeconds);
  expectedDigest ||= job.status?.result?.weightsDigest ?? '';
  return `${job.status?.result?.weightsDigest}; ${await removed(job)}`;
}

async function removed(job: FineTuneJob): Promise<string> {
  const { namespace, name } = job.metadata;
  await kubectl('delete', `ftj/${name}`, '-n', namespace);
  await onlyWorkspaceLeft(namespace);
  return `after deletion only the workspace remains, with a report of ${await reportBytes(job)} bytes`;
}

async function suspended(namespace: string): Promise<string> {
  assert.notEqual(expectedDigest, '', 'run this case after `deleted`, or with EXPECTED_DIGEST');
  await apply(await smallJob('digits'), namespace);
  await until('training', startSeconds, async () => {
    const { status } = await readJob(namespace, 'digits');
    return (status?.state === 'Training' && (status.progress?.step ?? 0) > 0) || undefined;
  });
  const suspend = (is: boolean) =>
    kubectl('patch', 'ftj/digits', '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec: { suspend: is } }));
  await suspend(true);
  const paused = await untilCondition(await readJob(namespace, 'digits'), 'Suspended', startSeconds);
  // A terminated pod's object may remain briefly.
  const unended = '--field-selector=status.phase!=Succeeded,status.phase!=Failed';
  assert.equal(await kubectl('get', 'pods', '-n', namespace, unended, '-o', 'name'), '');
  await suspend(false);
  const ended = await untilCondition(paused, 'Complete', startSeconds + endSeconds);
  assert.equal(ended.status?.result?.weightsDigest, expectedDigest);
  return `suspended at ${paused.status?.progress?.percent} %, completed with ${expectedDigest}; ${await removed(ended)}`;
}

/** Default objects of every namespace, which do not belong to the job. */
const ownOfNamespace = [
  'configmap/kube-root-ca.crt',
  'serviceaccount/default',
  `persistentvolumeclaim/${defaultClaim}`,
];

async function onlyWorkspaceLeft(namespace: string): Promise<void> {
  const kinds = await kubectl('api-resources', '--namespaced', '--verbs=list', '-o', 'name');
  const all = kinds.split('\n').filter((kind) => kind !== '' && !/^events|\.metrics\.k8s\.io$/.test(kind));
  const list = () => kubectl('get', all.join(','), '-n', namespace, '-o', 'name', '--ignore-not-found');
  let left: string[] = [];
  await until('nothing but the workspace', goneSeconds, async () => {
    left = (await list()).split('\n').filter((name) => name !== '' && !ownOfNamespace.includes(name));
    return left.length === 0 || undefined;
  }).catch((error: Error) => {
    throw new Error(`${error.message}; found ${left.join(', ')}`);
  });
  await kubectl('get', 'pvc', defaultClaim, '-n', namespace);
}

/** The volumes of the test node are folders of this machine. */
async function reportBytes({ metadata }: FineTuneJob): Promise<number> {
  const { namespace, name } = metadata;
  const volume = await kubectl('get', 'pvc', defaultClaim, '-n', namespace, '-o', 'jsonpath={.spec.volumeName}');
  const folder = await kubectl('get', 'pv', volume, '-o', 'jsonpath={.spec.local.path}');
  const { size } = await stat(resultFiles(path.join(folder, resultFolder(namespace, name))).report);
  return size;
}

export const endCases = { expired, cancelled, late, deleted, suspended };
