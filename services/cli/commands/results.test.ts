import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { claimOutput } from '@thaw/coordinator/output/output-folder.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedAnswers } from '../testing/scripted-processes.ts';
import { besideOwnRun, resultsCommand } from './results.ts';

test('a result of a cluster is copied beside a run of this machine, and in place of an earlier copy', async (context) => {
  const folder = await temporaryFolder(context);
  const [free, own, copied] = ['free', 'own', 'copied'].map((name) => path.join(folder, name)) as [
    string,
    string,
    string,
  ];
  const claim = { name: 'digits', jobDigest: 'sha256:00', overwrite: false };
  await claimOutput(own, { ...claim, uid: '01JFW3Z8M7Q4X2T5R6Y9B0C1DE' });
  await claimOutput(copied, { ...claim, uid: '0b5f7c1e-3f0a-4c55-9d0e-6f1f8f0f2a11' });
  assert.deepEqual(await Promise.all([free, own, copied].map(besideOwnRun)), [free, `${own}-cluster`, copied]);
});

test('a job that still trains has no result, and no pod is started to look for one', async (context) => {
  const cwd = await temporaryFolder(context);
  const calls = scriptedAnswers(context, { 'get finetunejobs': aFineTuneJob() });
  const copying = resultsCommand(capturedWorld({ cwd, cacheDirectory: cwd })).parseAsync(['digits', '-n', 'team'], {
    from: 'user',
  });
  const message = 'digits has no result yet; `thaw status digits --kube -n team` says how far it is';
  await assert.rejects(copying, { code: 'SourceNotFound', message });
  assert.ok(calls.every(({ args }) => args.includes('get')));
});
