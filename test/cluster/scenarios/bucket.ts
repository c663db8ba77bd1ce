// Trains on real videos in a real S3 server, scales the job during feature extraction and deletes a trainer's pod. The
// job must end with the weights of a local run. Requires an installed operator, and `weed` on PATH.
// Usage: `node --import tsx test/cluster/scenarios/bucket.ts FOLDER`, where FOLDER has a few hundred videos by class.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { labels } from '@thaw/cluster/names.ts';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { stringify } from 'yaml';
import { reportIn } from '../../support/determinism.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { clusterEnvironment, kubectl, readJob, until, untilCondition } from '../kubectl.ts';
import { startSeaweed } from '../seaweed.ts';

const [namespace, name] = ['bucket', 'clips'];
const cwd = await mkdtemp(path.join(tmpdir(), 'thaw-bucket-'));
const s3 = await startSeaweed(cwd, process.argv[2] ?? assert.fail('expected a folder of videos'));
const spec = {
  task: 'videoClassification',
  model: { source: 'hf:timm/resnet18.a1_in1k', input: { frames: 16, size: 224, framesPerSecond: 16 } },
  data: { source: 's3://videos/clips' },
  // Three trainers share the node's few CPUs.
  trainers: { replicas: 1, resources: { requests: { cpu: '100m' } } },
  coordinator: { envFrom: [{ secretRef: { name: 's3' } }] },
};
const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);

/** Waits until this many trainers have extracted this percentage of the features. */
function untilExtracted(percent: number, trainers: number) {
  return until(`${percent}% of the features on ${trainers} trainers`, 900, async () => {
    const job = await readJob(namespace, name);
    const found = Number(/^features (\d+)%/.exec(job.status?.progress?.now ?? '')?.[1]);
    if (!(found >= percent && job.status?.trainers.ready === trainers)) return undefined;
    process.stdout.write(await inNamespace('get', 'ftj'));
    return job;
  });
}

try {
  await writeFile(path.join(cwd, 'job.yaml'), stringify({ apiVersion, kind: jobKind, metadata: { name }, spec }));
  await kubectl('create', 'namespace', namespace);
  await inNamespace(
    'create',
    'secret',
    'generic',
    's3',
    ...Object.entries(s3).map(([key, value]) => `--from-literal=${key}=${value}`),
  );
  await thawOutput(['upload', 'job.yaml', '-n', namespace], { cwd, env: { ...clusterEnvironment, ...s3 } });
  await inNamespace('apply', '-f', path.join(cwd, 'job.yaml'));
  await untilExtracted(1, 1);
  const first = (await inNamespace('get', 'pods', '-l', `${labels.role}=trainer`, '-o', 'name')).trim();
  await inNamespace('scale', `ftj/${name}`, '--replicas=3');
  const job = await untilExtracted(20, 3);
  await inNamespace('delete', first);
  const { status } = await untilCondition(job, 'Complete', 1800);
  await thawOutput(['run', 'job.yaml', '--out', 'out'], { cwd, env: s3 });
  const { weightsDigest, test } = await reportIn(cwd, 'out');
  process.stdout.write(
    `cluster ${status?.result?.weightsDigest}\nlocal   ${weightsDigest}, accuracy ${test.accuracy}\n`,
  );
  assert.equal(status?.result?.weightsDigest, weightsDigest);
} finally {
  await kubectl('delete', 'namespace', namespace, '--wait=false');
  await rm(cwd, { recursive: true, force: true });
}
