// Ends a staged video job in the middle of its LoRA stage in every way, and applies it again. Needs the images from
// test/cluster/load, and installs the operator. With a commit, that release runs the first job until it fails.
// Usage: `node --import tsx test/cluster/scenarios/apply-again.ts [COMMIT]`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { type ConditionType, conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { downloadBudget } from '@thaw/common/data/download-budget.ts';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { setField, withFields } from '@thaw/job/set-fields.ts';
import { withBucket } from '../../../bench/large-video/scenarios.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { bucketJob } from '../../e2e/chaos/bucket-job.ts';
import { reportIn } from '../../support/determinism.ts';
import type { SimulatedBucket } from '../../support/s3/simulated-bucket.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { clusterEnvironment, kubectl, readJob, until, untilCondition } from '../kubectl.ts';
import { host } from '../seaweed.ts';
import { releaseOf } from './upgrade/release.ts';

const [namespace, name, commit] = [`apply-again-${process.pid}`, 'clips', process.argv[2]];
const cwd = await mkdtemp(path.join(tmpdir(), 'thaw-apply-again-'));
const { setup, fields } = await bucketJob(cwd, 80);
const spec = {
  ...fields,
  task: 'videoClassification',
  model: { ...setup.model, source: 'file:model' },
  train: { ...fields.train, schedule: { preset: 'lp-lora', epochs: 30 } },
  snapshot: { everySeconds: 1 },
  // Without a cache, every epoch needs the bucket.
  trainers: { cache: { memory: '0', disk: '0' }, resources: { requests: { cpu: '500m' } } },
  coordinator: { envFrom: [{ secretRef: { name: 's3' } }] },
};
const say = (text: string) => process.stdout.write(`${process.uptime().toFixed(0).padStart(4)} s  ${text}\n`);
const inNamespace = (...args: string[]) => kubectl('-n', namespace, ...args);
const thaw = (...args: string[]) => thawOutput(args, { cwd, env: clusterEnvironment });
const install = () =>
  thaw('k8s', 'install', '--overlay', path.join(repositoryRoot, 'deploy', 'k8s', 'overlays', 'dev'));
const applyJob = () => inNamespace('apply', '-f', path.join(cwd, 'JOB.yaml'));

function writeJob(...set: string[]): Promise<void> {
  const job = withFields({ apiVersion, kind: jobKind, metadata: { name }, spec }, set.map(setField));
  return writeFile(path.join(cwd, 'JOB.yaml'), JSON.stringify(job));
}

async function messageOf(type: ConditionType): Promise<string> {
  const condition = conditionOf(await untilCondition(await readJob(namespace, name), type, 600), type);
  say(`${type} ${condition?.reason}: ${condition?.message}`);
  return condition?.message ?? '';
}

/** Returns the job's step once it has passed the given one, in a later epoch of the LoRA stage. */
function trainsBeyond(before: number): Promise<number> {
  return until('the LoRA stage', 600, async () => {
    const { stage, epoch = 0, step = 0 } = (await readJob(namespace, name)).status?.progress ?? {};
    return stage === 'lora' && epoch > 1 && step > before ? step : undefined;
  });
}

async function runCommandsIn(message: string): Promise<void> {
  const [, commands = ''] = /`(kubectl delete .*)`/.exec(message) ?? assert.fail(message);
  await promisify(execFile)('sh', ['-c', commands], { cwd, env: clusterEnvironment });
}

/** Checks that the job repeats at most the rounds between two checkpoints, and waits until it has advanced. */
async function continuesNear(reached: number): Promise<number> {
  const step = Number(/after step (\d+)/.exec(await messageOf('Resumed'))?.[1]);
  assert.ok(step >= reached - 2 * fields.train.localSteps, `resumed after step ${step} of ${reached}`);
  return trainsBeyond(step);
}

async function finalReport() {
  await messageOf('Complete');
  await thaw('results', name, '-n', namespace, '--out', 'results', '--overwrite');
  await inNamespace('delete', `ftj/${name}`);
  return reportIn(cwd, 'results');
}

async function interruptions(bucket: SimulatedBucket): Promise<void> {
  // The stage must outlast all interruptions.
  bucket.latencyMilliseconds = 2000;
  await applyJob();
  let step = await trainsBeyond(0);
  bucket.faults = { refused: 1 };
  const outage = await messageOf('Failed');
  bucket.faults = {};
  if (commit)
    await install()
      .then(() => inNamespace('delete', `ftj/${name}`))
      .then(applyJob);
  else await runCommandsIn(outage);
  step = await continuesNear(step);

  await inNamespace('patch', `ftj/${name}`, '--type=merge', '-p', '{"spec":{"activeDeadlineSeconds":1}}');
  await runCommandsIn(await messageOf('Failed'));
  step = await continuesNear(step);

  await inNamespace('delete', `ftj/${name}`).then(applyJob);
  step = await continuesNear(step);

  await thaw('cancel', name, '--kube', '-n', namespace);
  bucket.latencyMilliseconds = 0;
  await runCommandsIn(await messageOf('Failed'));
  await continuesNear(step);
  await thawOutput(['run', 'JOB.yaml', '--out', 'local', '--set', 'trainers={replicas: 1}'], { cwd, env: bucket.env });
  const [resumed, local] = [await finalReport(), await reportIn(cwd, 'local')];
  // The exported weights are the head's if the stage is rolled back.
  const digestsOf = ({ weightsDigest, stages }: typeof local) => [
    weightsDigest,
    stages[1]?.history.map((epoch) => epoch.stateDigest),
  ];
  assert.deepEqual(digestsOf(resumed), digestsOf(local));
  say(`${resumed.weightsDigest} as undisturbed, after ${JSON.stringify(resumed.resumes)}`);
}

async function divergence(): Promise<void> {
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 2 },
    { name: 'block', trainable: ['head/**', 'last(1)'], epochs: 2, learningRate: 1e6 },
  ];
  const schedule = `train.schedule=${JSON.stringify({ stages })}`;
  await writeJob(schedule).then(applyJob);
  const message = await messageOf('Failed');
  const [, field, value] = /set (\S+) to (\S+) in the job file/.exec(message) ?? assert.fail(message);
  await writeJob(schedule, `${field}=${value}`);
  await runCommandsIn(message);
  await messageOf('Resumed');
  const report = await finalReport();
  assert.equal(report.corrections?.[0]?.step, Number(report.stages[0]?.steps) + 1);
}

// The 48 training clips must exceed a trainer's download buffer.
const reachable = { ...setup, host, clipBytes: Math.ceil(downloadBudget(new Float64Array()) / 30) };
await withBucket(reachable, async (bucket) => {
  await kubectl('cordon', '--selector', 'kubernetes.io/arch!=amd64');
  await (commit ? (await releaseOf(commit)).install() : install());
  await kubectl('create', 'namespace', namespace);
  const literals = Object.entries(bucket.env).map(([key, value]) => `--from-literal=${key}=${value}`);
  await inNamespace('create', 'secret', 'generic', 's3', ...literals);
  await writeJob();
  await thaw('upload', 'JOB.yaml', '-n', namespace);
  await interruptions(bucket);
  await divergence();
}).finally(async () => {
  await kubectl('delete', 'namespace', namespace, '--wait=false', '--ignore-not-found');
  await rm(cwd, { recursive: true, force: true });
});
