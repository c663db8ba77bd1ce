// Multi-tenant checks on the test/cluster/node cluster: an operator for a list of namespaces that reads no Secrets, a
// default-deny namespace, a job that is created before its data and outlives an operator, a team with its own operator,
// and the status of a sweep's trials. Takes a few minutes.
// Usage: `node --import tsx test/cluster/scenarios/teams.ts`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { writeTinyJob } from '../../support/fixtures/tiny-job.ts';
import { apply, clusterEnvironment, kubectl, readJob, until, untilCondition } from '../kubectl.ts';

const [walled, team, stranger] = ['teams-walled', 'teams-own', 'teams-stranger'];
const deploy = path.join(repositoryRoot, 'deploy', 'k8s');
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-teams-'));
const trainers = { resources: { requests: { cpu: '50m', memory: '256Mi', 'ephemeral-storage': '100Mi' } } };
await writeTinyJob(folder, { changes: { spec: { trainers, output: { uri: undefined } } } });

async function thaw(...args: readonly string[]): Promise<string> {
  const options = { cwd: folder, env: clusterEnvironment };
  return (await promisify(execFile)(path.join(repositoryRoot, 'thaw'), args, options)).stdout;
}

const install = (...args: readonly string[]) =>
  thaw('k8s', 'install', '--overlay', path.join(deploy, 'overlays', 'dev'), ...args);

/** Waits for a reason of the condition Running, and prints how long that took. */
async function untilReason(namespace: string, reason: string): Promise<void> {
  const began = performance.now();
  const { message } = await until(reason, 240, async () => {
    const running = conditionOf(await readJob(namespace, 'tiny'), 'Running');
    return running?.reason === reason ? running : undefined;
  });
  console.log(`${reason} after ${((performance.now() - began) / 1000).toFixed(0)} s: ${message}`);
}

const restartsIn = (namespace: string): Promise<string> =>
  kubectl('get', 'pods', '-n', namespace, '-o', 'jsonpath={..restartCount}');

async function rights(): Promise<void> {
  await install();
  console.log(await install('--for', `${walled},${team}`));
  const account = '--as=system:serviceaccount:thaw-system:thaw-operator';
  const listOf = (as: string, namespace: string) => kubectl('auth', 'can-i', '--list', as, '-n', namespace);
  const nobody = '--as=system:serviceaccount:thaw-system:nobody';
  for (const namespace of [stranger, 'kube-system']) {
    assert.equal(await listOf(account, namespace), await listOf(nobody, namespace), `permissions in ${namespace}`);
  }
  assert.match(await listOf(account, walled), /deployments\.apps/);
  const may = (...what: readonly string[]): Promise<boolean> =>
    kubectl('auth', 'can-i', ...what, account).then(
      () => true,
      (error: { stdout?: string }) => {
        assert.match(error.stdout ?? '', /^no/);
        return false;
      },
    );
  for (const namespace of [walled, team, 'thaw-system']) {
    // The response to a patch contains the whole object.
    for (const verb of ['get', 'list', 'watch', 'patch', 'update']) {
      assert.equal(await may(verb, 'secrets', '-n', namespace), false, `${verb} secrets in ${namespace}`);
    }
    assert.equal(await may('get', 'secrets/thaw-operator-key', '-n', namespace), namespace === 'thaw-system');
  }
  console.log('the operator cannot read any Secret except its key');
  console.log(`in ${stranger} and kube-system the operator has the permissions of an account without roles`);
}

async function hardened(manifest: string): Promise<void> {
  const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] };
  await apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'deny' }, spec }, walled);
  await apply(manifest, walled);
  await untilReason(walled, 'NotUploaded');
  await delay(30_000);
  assert.match(await restartsIn(walled), /^0 0$/, 'no pod may restart while the job waits');
  await thaw('upload', 'job.yaml', '-n', walled);
  await untilReason(walled, 'BrokerUnreachable');
  const pods = (...flags: readonly string[]) => kubectl('get', 'pods', '-n', walled, '-o', 'name', ...flags);
  const before = await pods();
  await kubectl('delete', 'pods', '-n', 'thaw-system', '-l', 'app.kubernetes.io/name=thaw-operator');
  await apply(await readFile(path.join(deploy, 'egress.yaml'), 'utf8'), walled);
  // Trainers are started only when the operator has reached the coordinator.
  await until('a trainer', 240, async () => (await pods('-l', 'thaw.dev/role=trainer')) || undefined);
  assert.equal(await pods('-l', 'thaw.dev/role!=trainer'), before);
  console.log('a restarted operator has reached the coordinator without replacing its pod');
  const { status } = await untilCondition(await readJob(walled, 'tiny'), 'Complete', 600);
  await thaw('run', 'job.yaml', '--out', 'out');
  const report = JSON.parse(await readFile(path.join(folder, 'out', 'report.json'), 'utf8'));
  assert.equal(status?.result?.weightsDigest, report.weightsDigest);
  console.log(`with NetworkPolicies: ${report.weightsDigest}, identical to a local run`);
}

/** The team's operator uses a different broker size, which distinguishes its objects from the cluster operator's. */
async function ownOperator(manifest: string): Promise<void> {
  const overlay = {
    resources: [path.relative(folder, path.join(deploy, 'overlays', 'namespaced'))],
    images: [{ name: 'thaw', newName: 'localhost/thaw', newTag: 'dev' }],
    patches: [{ patch: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'thaw-operator', namespace: 'my-team' }, data: { image: 'localhost/thaw:dev', trainerImage: 'localhost/thaw-trainer:dev', brokerSize: '900Mi' } }) }],
  }; // biome-ignore format: a patch in a line
  await writeFile(path.join(folder, 'kustomization.yaml'), JSON.stringify(overlay));
  await thaw('k8s', 'install', '--overlay', '.', '-n', team);
  await apply(manifest, team);
  await untilReason(team, 'NotUploaded');
  const sizes = await kubectl('get', 'pvc', '-n', team, '-o', 'jsonpath={..spec.resources.requests.storage}');
  assert.match(sizes, /900Mi/);
  const pods = await kubectl(
    'get',
    'pods',
    '-n',
    'thaw-system',
    '--field-selector=status.phase=Running',
    '-o',
    'jsonpath={..podIP}',
  );
  const metrics = await (await fetch(`http://${pods.split(' ')[0]}:9464/metrics`)).text();
  assert.ok(
    metrics.includes(`"${walled}"`) && !metrics.includes(`"${team}"`),
    "the cluster's operator leaves the team's job alone",
  );
  console.log(`the job in ${team} is managed only by the team's operator`);
  await kubectl('delete', 'namespace', team, '--wait=false');
}

async function trials(manifest: string): Promise<void> {
  const { spec: job } = parse(manifest);
  job.train.schedule.stages = [{ name: 'head', trainable: ['head/**'], epochs: 2 }];
  const parameters = { 'train.schedule.stages[0].learningRate': { values: [1e-3, 1e-2] } };
  await apply({ apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneSweep', metadata: { name: 'rates' }, spec: { job, parameters } }, walled); // biome-ignore format: one object
  const { status } = await until('the end of the sweep', 900, async () => {
    const sweep = JSON.parse(await kubectl('get', 'fts', 'rates', '-n', walled, '-o', 'json')) as FineTuneSweep;
    return sweep.status?.completionTime ? sweep : undefined;
  });
  for (const { number, standings } of status?.trials ?? []) {
    const trial: FineTuneJob = await readJob(walled, `rates-${number}`);
    assert.equal(trial.status?.progress?.metrics?.validationLoss, standings.at(-1)?.loss.toFixed(4), `trial ${number}`);
  }
  console.log(await thaw('status', 'rates', '--kube', '-n', walled));
  const warnings = [
    'get',
    'events',
    '-n',
    walled,
    '--field-selector=type=Warning,source=thaw-operator',
    '-o',
    'jsonpath={..reason}',
  ];
  assert.deepEqual(new Set((await kubectl(...warnings)).split(' ')), new Set(['NotUploaded', 'BrokerUnreachable']));
  console.log('trials show their last epoch, and neither trials nor scaled-down pods cause a warning');
}

try {
  for (const namespace of [walled, team, stranger]) {
    await kubectl('create', 'namespace', namespace);
    await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  }
  const manifest = await thaw('k8s', 'manifest', 'job.yaml');
  await rights();
  await hardened(manifest);
  await ownOperator(manifest);
  await trials(manifest);
  await install('--for', '*');
} finally {
  await kubectl('delete', 'namespace', walled, team, stranger, '--ignore-not-found', '--wait=false');
  await rm(folder, { recursive: true });
}
