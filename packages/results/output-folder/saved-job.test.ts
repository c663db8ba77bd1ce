import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { it } from 'node:test';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { resultFiles } from '../result-files.ts';
import { readSavedJob } from './saved-job.ts';

const prepared = aPreparedJob({ stages: [aStage()] });
const text = { jobText: 'kind: FineTuneJob', fileName: 'job.yaml', baseDir: '/jobs' };

it('readSavedJob rejects a folder in which no run was started', async () => {
  await assert.rejects(readSavedJob('/nowhere'), { code: 'OutputConflict', message: /no run .*given-job\.json/ });
});

it("the saved job file records the model's hub commit and the --set overrides", async (context) => {
  const out = await temporaryFolder(context);
  const pinned = { ...prepared, pretrained: { commit: 'abc' } } as PreparedJob;
  await writeSavedJob(out, { ...text, set: ['train.seed=8'] }, pinned);
  const given = await readSavedJob(out);
  assert.deepEqual([given.modelCommit, given.set], ['abc', ['train.seed=8']]);
  await writeFile(resultFiles(out).givenJob, JSON.stringify({ ...given, version: 3 }));
  await assert.rejects(readSavedJob(out), {
    code: 'VersionUnknown',
    message: /version 3;.*version 2/,
  });
});
