// Upgrades the operator during the LoRA stage of a video job in a bucket, and replaces the job's pods. Every epoch must
// end as in a local run of the earlier release. Needs the images from test/cluster/load, and deletes all jobs.
// Usage: `node --import tsx test/cluster/scenarios/upgrade-video.ts [COMMIT]`

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { withBucket } from '../../../bench/large-video/scenarios.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { bucketJob } from '../../e2e/chaos/bucket-job.ts';
import { reportIn } from '../../support/determinism.ts';
import { kubectl, readJob, until, untilCondition } from '../kubectl.ts';
import { host } from '../seaweed.ts';
import { thaw } from './install/methods.ts';
import { releaseOf } from './upgrade/release.ts';

const [namespace, name, commit] = [`upgrade-video-${process.pid}`, 'clips', process.argv[2] ?? 'de4aafc5a'];
const overlay = ['--overlay', path.join(repositoryRoot, 'deploy', 'k8s', 'overlays', 'dev')];
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-upgrade-video-'));
const file = path.join(folder, 'job.yaml');
const { setup, fields } = await bucketJob(folder, 80);
const spec = {
  task: 'videoClassification',
  model: { ...setup.model, source: 'file:model' },
  data: fields.data,
  train: { ...fields.train, schedule: { preset: 'lp-lora', epochs: 40 } },
  trainers: { replicas: 1, resources: { requests: { cpu: '500m' } } },
  coordinator: { envFrom: [{ secretRef: { name: 's3' } }] },
};
const say = (text: string) => process.stdout.write(`${process.uptime().toFixed(0).padStart(4)} s  ${text}\n`);

/** Returns the job's step once it has passed the given one in the LoRA stage. */
function trainsBeyond(before: number): Promise<number> {
  return until('the LoRA stage', 600, async () => {
    const { status } = await readJob(namespace, name);
    assert.equal(status?.completionTime, undefined, 'the job must still be running');
    const { stage, step = 0 } = status?.progress ?? {};
    return stage === 'lora' && step > before ? step : undefined;
  });
}

async function digestsIn(out: string) {
  const { weightsDigest, stages } = await reportIn(folder, out);
  return { weightsDigest, epochs: stages.flatMap(({ history }) => history.map((epoch) => epoch.stateDigest)) };
}

await withBucket({ ...setup, host }, async (bucket) => {
  const release = await releaseOf(commit, bucket.env);
  await thaw(['k8s', 'uninstall', ...overlay, '--jobs']);
  await release.install();
  await kubectl('create', 'namespace', namespace);
  const literals = Object.entries(bucket.env).map(([key, value]) => `--from-literal=${key}=${value}`);
  await kubectl('-n', namespace, 'create', 'secret', 'generic', 's3', ...literals);
  await writeFile(file, JSON.stringify({ apiVersion, kind: jobKind, metadata: { name }, spec }));
  await release.thaw('upload', file, '-n', namespace);
  await kubectl('-n', namespace, 'apply', '-f', file);
  const step = await trainsBeyond(0);
  say(`${commit} trains, at step ${step}`);

  await thaw(['k8s', 'install', ...overlay]);
  say(`upgraded, at step ${await trainsBeyond(step)}`);
  await kubectl('-n', namespace, 'delete', 'pods', '-l', `thaw.dev/job=${name}`);
  await untilCondition(await readJob(namespace, name), 'Complete', 900);

  await thaw(['results', name, '-n', namespace, '--out', path.join(folder, 'upgraded')]);
  await release.thaw('run', file, '--out', path.join(folder, 'local'), '--fresh');
  const upgraded = await digestsIn('upgraded');
  assert.deepEqual(upgraded, await digestsIn('local'));
  say(`${upgraded.weightsDigest} and ${upgraded.epochs.length} epochs are identical to a local run of ${commit}`);
}).finally(async () => {
  await kubectl('delete', 'namespace', namespace, '--wait=false', '--ignore-not-found');
  await rm(folder, { recursive: true, force: true });
});
