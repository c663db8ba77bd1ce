// A sweep on the test/cluster/node cluster: four trials, of which the better half continues. The operator is killed
// after the first comparison, and the sweep is suspended once. No trial may be lost, only the best is tested, and its
// job must be bitwise reproducible in a fresh namespace. Takes a few minutes.
// Usage: `node --import tsx test/cluster/scenarios/sweep.ts`

import assert from 'node:assert/strict';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { apply, kubectl, readJob, until, untilCondition } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';

const [namespace, alone] = ['proof-sweep', 'proof-sweep-alone'];
const started = performance.now();
const say = (text: string): void => {
  process.stdout.write(`${((performance.now() - started) / 1000).toFixed(0).padStart(4)} s  ${text}\n`);
};

async function aNamespace(name: string): Promise<void> {
  await kubectl('delete', 'namespace', name, '--ignore-not-found');
  await kubectl('create', 'namespace', name);
  await kubectl('label', 'namespace', name, 'pod-security.kubernetes.io/enforce=restricted');
}

async function readSweep(): Promise<FineTuneSweep> {
  return JSON.parse(await kubectl('get', 'fts', 'rates', '-n', namespace, '-o', 'json')) as FineTuneSweep;
}

/** Resolves with the sweep once the condition holds. `seconds` is the timeout. */
function when(what: string, seconds: number, isIt: (sweep: FineTuneSweep) => boolean): Promise<FineTuneSweep> {
  return until(what, seconds, async () => {
    const sweep = await readSweep();
    return isIt(sweep) ? sweep : undefined;
  });
}

const compared = ({ status }: FineTuneSweep): number =>
  status?.trials.filter(({ standings }) => standings.length > 0).length ?? 0;

/** Small images and head-only training, so that a trial takes a minute. */
async function aSweep(): Promise<object> {
  const { spec } = await smallJob('rates');
  const model = { ...(spec.model as object), input: { size: 32 } };
  const stages = [{ name: 'head', trainable: ['head/**'], epochs: 2 }];
  const train = { ...(spec.train as object), schedule: { stages } };
  const trainers = { ...(spec.trainers as object), replicas: 1 };
  const parameters = { 'train.schedule.stages[0].learningRate': { values: [1e-5, 1e-4, 1e-3, 3e-3] } };
  return {
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneSweep',
    metadata: { name: 'rates' },
    spec: { job: { ...spec, model, train, trainers }, parameters, halving: { factor: 2, epochs: 1 } },
  };
}

const suspend = (is: boolean): Promise<string> =>
  kubectl('patch', 'fts/rates', '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec: { suspend: is } }));

await aNamespace(namespace);
await apply(await aSweep(), namespace);
const first = await when('the first comparison', 1200, (sweep) => compared(sweep) >= 1);
say(`compared: ${first.status?.best?.job}, ${first.status?.best?.figure}`);

await kubectl('delete', 'pods', '-n', 'thaw-system', '-l', 'app.kubernetes.io/name=thaw-operator', '--wait=false');
say('the operator is killed');
await when('another comparison', 1200, (sweep) => compared(sweep) >= 2);

await suspend(true);
await when('a suspended sweep', 300, ({ status }) => status?.state === 'Suspended');
const pods = await kubectl('get', 'pods', '-n', namespace, '-o', 'name');
assert.equal(pods.trim(), '', 'a suspended sweep has no pods');
say('suspended, without a pod');
await suspend(false);

const { status } = await when('the end of the sweep', 3600, ({ status: now }) => now?.completionTime !== undefined);
assert.equal(status?.state, 'Complete', JSON.stringify(status?.conditions));
assert.equal(status?.trials.length, 4);
assert.ok(status.trials.every(({ standings }) => standings.length > 0));
say(`${status.best?.job} is the best: ${status.best?.figure}, ${status.best?.settings}`);

const { items } = JSON.parse(await kubectl('get', 'ftj', '-n', namespace, '-o', 'json')) as { items: FineTuneJob[] };
const tested = items
  .filter((job) => conditionOf(job, 'Complete')?.status === 'True')
  .map(({ metadata }) => metadata.name);
assert.deepEqual(tested, [status.best?.job], 'only the best trial is tested');

await aNamespace(alone);
const winner = await readJob(namespace, tested[0] as string);
const { apiVersion, kind, spec } = winner;
await apply({ apiVersion, kind, metadata: { name: 'alone' }, spec }, alone);
const again = await untilCondition(await readJob(alone, 'alone'), 'Complete', 3600);
assert.equal(again.status?.result?.weightsDigest, status.result?.weightsDigest);
say(`bitwise identical as a standalone job: ${status.result?.weightsDigest}`);
await kubectl('delete', 'namespace', namespace, alone, '--wait=false');
