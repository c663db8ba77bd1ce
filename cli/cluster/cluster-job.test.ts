import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aSweepFile } from '../sweep/testing/stored-sweep.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { fakeKubectl } from '../testing/fake-kubectl.ts';
import { nameOnCluster, readJob, refuseMissing, resource, sweepResource } from './cluster-job.ts';

test('a job name, job file or sweep file resolves to the matching Kubernetes resource', async (context) => {
  const cwd = await temporaryFolder(context);
  const sweep = `metadata: {name: rates, namespace: lab}\n${aSweepFile()}`;
  await writeFiles(cwd, { 'job.yaml': aTinyJob(), 'sweep.yaml': sweep, 'digits/a.png': '' });
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  for (const [given, namespace, expected] of [
    ['digits', 'team', ['digits', resource, ' -n team']],
    ['job.yaml', undefined, ['tiny', resource, '']],
    ['sweep.yaml', undefined, ['rates', sweepResource, ' -n lab']],
    ['sweep.yaml', 'team', ['rates', sweepResource, ' -n team']],
  ] as const) {
    const named = await nameOnCluster(world, given, { namespace });
    assert.deepEqual([named.name, named.resource, named.kubectl.flags], expected);
  }
  await assert.rejects(nameOnCluster(world, 'gone.yaml', {}), { code: 'SourceNotFound' });
});

test('the error for a missing job or sweep names its kind and lists the existing ones', async () => {
  const { kubectl } = fakeKubectl({ [`get ${resource} digits`]: '\n', get: 'kind/films\nkind/pets\n' });
  assert.equal(await readJob({ name: 'digits', resource, kubectl }), null);
  for (const [kind, called] of [
    [resource, 'FineTuneJob'],
    [sweepResource, 'FineTuneSweep'],
  ] as const) {
    await assert.rejects(refuseMissing({ name: 'digits', resource: kind, kubectl }), {
      code: 'NotRunning',
      message: new RegExp(`^${called} digits .*: films, pets$`),
    });
  }
});
