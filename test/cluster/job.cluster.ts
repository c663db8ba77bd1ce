// Applies a job file to a real Kubernetes cluster, scales the job during training, and deletes a trainer and the
// coordinator. The job must complete with the weights of a local run. `npm run test:cluster` starts the node and loads
// this checkout's images.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { labels } from '@thaw/cluster/names.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { stringify } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { apply, clusterEnvironment, kubectl, readJob, until, untilCondition, watchJobs } from './kubectl.ts';
import { smallJob } from './small-job.ts';
import { brokenRules } from './status-rules.ts';

const namespace = 'test-job';
const thaw = path.join(repositoryRoot, 'thaw');
const run = promisify(execFile);

describe('a job on a cluster', () => {
  let folder = '';

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-cluster-'));
    const overlay = path.join(repositoryRoot, 'deploy', 'k8s', 'overlays', 'dev');
    await run(thaw, ['k8s', 'install', '--overlay', overlay], { env: clusterEnvironment });
    await kubectl('create', 'namespace', namespace);
    await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  });
  after(async () => {
    await kubectl('delete', 'namespace', namespace, '--wait=false', '--ignore-not-found');
    await rm(folder, { recursive: true, force: true });
  });

  for (const [name, localSteps] of [
    ['digits', 1],
    ['digits-local', 8],
  ] as const) {
    it(`produces the weights of a local run despite scaling and deleted pods, with localSteps: ${localSteps}`, async () => {
      const file = path.join(folder, `${name}.yaml`);
      const { spec, ...head } = await smallJob(name);
      await writeFile(
        file,
        stringify({ ...head, spec: { ...spec, train: { ...(spec.train as object), localSteps } } }),
      );
      const changes = watchJobs(namespace);
      await apply(await readFile(file, 'utf8'), namespace);
      const trainers = (count: number) =>
        until(`${count} active trainers`, 300, async () => {
          const job = await readJob(namespace, name);
          return job.status?.state === 'Training' && job.status.trainers.ready === count ? job : undefined;
        });
      const job = await trainers(2);
      await kubectl('scale', `ftj/${name}`, '-n', namespace, '--replicas=3');
      await trainers(3);
      for (const role of ['trainer', 'coordinator']) {
        const selector = `${labels.job}=${name},${labels.role}=${role}`;
        const [pod = ''] = (await kubectl('get', 'pods', '-n', namespace, '-l', selector, '-o', 'name')).split('\n');
        await kubectl('delete', pod, '-n', namespace);
      }
      const { status } = await untilCondition(job, 'Complete', 600);
      changes.stop();
      assert.deepEqual(brokenRules(changes.seen), []);

      await run(thaw, ['run', file, '--trainers', '2', '--out', path.join(folder, name), '--fresh'], { cwd: folder });
      const report = JSON.parse(await readFile(resultFiles(path.join(folder, name)).report, 'utf8')) as {
        weightsDigest: string;
      };
      assert.equal(status?.result?.weightsDigest, report.weightsDigest);
    });
  }
});
