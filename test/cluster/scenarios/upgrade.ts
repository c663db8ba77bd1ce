// Checks upgrades from earlier releases. Each release is installed with its own CLI and images, and has a finished job,
// a suspended job, a training job and a sweep when the current `thaw k8s install` runs. Needs the test/cluster/node
// cluster with the images from test/cluster/load, and deletes all jobs on it.
// Usage: `node --import tsx test/cluster/scenarios/upgrade.ts [COMMIT...]`

import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { apply, kubectl, readJob, until, untilCondition, watchJobs } from '../kubectl.ts';
import { brokenRules } from '../status-rules.ts';
import { thaw } from './install/methods.ts';
import { specs, sweepSpec, trialSpecs } from './upgrade/jobs.ts';
import { type Release, releaseOf } from './upgrade/release.ts';

const commits = process.argv.length > 2 ? process.argv.slice(2) : ['de4aafc5a'];
const namespace = 'proof-upgrade';
const today = ['--overlay', path.join(repositoryRoot, 'deploy', 'k8s', 'overlays', 'dev')];
const secondsMax = 600;
const started = performance.now();
const say = (text: string): void => {
  process.stdout.write(`${((performance.now() - started) / 1000).toFixed(0).padStart(4)} s  ${text}\n`);
};

const create = (kind: string, name: string, spec: object): Promise<string> =>
  apply({ apiVersion: 'thaw.dev/v1alpha1', kind, metadata: { name }, spec }, namespace);

const suspend = (name: string, is: boolean): Promise<string> =>
  kubectl('patch', 'ftj', name, '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec: { suspend: is } }));

const stepOf = ({ status }: FineTuneJob): number => status?.progress?.step ?? 0;

function when(name: string, what: string, isIt: (job: FineTuneJob) => boolean): Promise<FineTuneJob> {
  return until(`${name} ${what}`, secondsMax, async () => {
    const job = await readJob(namespace, name);
    return isIt(job) ? job : undefined;
  });
}

const trains = (name: string, afterStep = 0): Promise<FineTuneJob> =>
  when(name, 'trains', (job) => conditionOf(job, 'Running')?.status === 'True' && stepOf(job) > afterStep);

/** Leaves the release with jobs in every state. */
async function before(release: Release): Promise<void> {
  await release.thaw('upload', 'job.yaml', '-n', namespace);
  await create('FineTuneJob', 'finished', specs.finished);
  await create('FineTuneJob', 'suspended', specs.suspended);
  await create('FineTuneSweep', 'rates', sweepSpec);
  await trains('suspended');
  await suspend('suspended', true);
  const rests = await untilCondition(await readJob(namespace, 'suspended'), 'Suspended', secondsMax);
  await untilCondition(await readJob(namespace, 'finished'), 'Complete', secondsMax);
  say(`one job is finished, and one is suspended at step ${stepOf(rests)}`);
  await when('rates-1', 'pauses', ({ status }) => status?.state === 'Paused');
  await create('FineTuneJob', 'training', specs.training);
  say(`one job is training, at step ${stepOf(await trains('training'))}`);
}

async function update(): Promise<void> {
  await thaw(['k8s', 'install', ...today]);
  const taken = await trains('training');
  say(`upgraded; at step ${stepOf(taken)}: ${conditionOf(taken, 'Running')?.message}`);
  assert.equal((await readSweep()).status?.completionTime, undefined, 'the sweep must still be running');
  assert.equal((await readJob(namespace, 'suspended')).status?.state, 'Suspended');
  await suspend('suspended', false);
  say(`training resumed at step ${stepOf(await trains('training', stepOf(taken)))}`);
}

async function restartOperator(): Promise<void> {
  const pods = () => kubectl('get', 'pods', '-n', namespace, '-l', 'thaw.dev/job=training', '-o', 'name');
  const were = await pods();
  await kubectl('delete', 'pods', '-n', 'thaw-system', '-l', 'app.kubernetes.io/name=thaw-operator');
  const step = stepOf(await trains('training', stepOf(await readJob(namespace, 'training'))));
  assert.equal(await pods(), were);
  say(`a restarted operator receives step ${step} from the same pods`);
}

async function readSweep(): Promise<FineTuneSweep> {
  return JSON.parse(await kubectl('get', 'fts', 'rates', '-n', namespace, '-o', 'json')) as FineTuneSweep;
}

async function sameBits(release: Release, name: string, spec: unknown): Promise<void> {
  const { status } = await untilCondition(await readJob(namespace, name), 'Complete', secondsMax);
  assert.equal(status?.result?.weightsDigest, await release.digestOf(spec), name);
  say(`${name}: ${status?.result?.weightsDigest}, identical to an undisturbed run`);
}

async function sweepEnds(release: Release): Promise<void> {
  const status = await until('the end of the sweep', secondsMax, async () => {
    const { status: now } = await readSweep();
    return now?.completionTime ? now : undefined;
  });
  assert.equal(status.state, 'Complete', JSON.stringify(status.conditions));
  assert.deepEqual(
    status.trials.map(({ standings }) => standings.length > 0),
    [true, true],
  );
  const best = status.best?.job ?? '';
  await sameBits(release, best, trialSpecs[Number(best.split('-').at(-1)) - 1]);
}

async function oldResultAnswers(release: Release): Promise<void> {
  const out = path.join(release.folder, 'fetched');
  await rm(out, { recursive: true, force: true });
  await thaw(['results', 'finished', '-n', namespace, '--out', out]);
  const { weightsDigest } = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
  assert.equal(weightsDigest, await release.digestOf(specs.finished));
  const answer = await thaw(['predict', out, path.join(release.folder, 'images', 'circle', '000.png'), '--json']);
  assert.match(answer, /"label":\s*"(circle|square|stripes)"/);
  say(`downloaded the finished job's model, which predicts ${answer.trim()}`);
}

async function clear(): Promise<void> {
  await thaw(['k8s', 'uninstall', ...today, '--jobs']);
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
}

for (const commit of commits) {
  const release = await releaseOf(commit);
  await clear();
  await release.install();
  say(`${commit} is installed`);
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  const changes = watchJobs(namespace);
  try {
    await before(release);
    await update();
    await restartOperator();
    await oldResultAnswers(release);
    for (const [name, spec] of Object.entries(specs)) await sameBits(release, name, spec);
    await sweepEnds(release);
  } finally {
    changes.stop();
  }
  assert.deepEqual(brokenRules(changes.seen), []);
}
await clear();
