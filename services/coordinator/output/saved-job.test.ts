import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aPreparedJob } from '../testing/a-prepared-job.ts';
import { aStage } from '../testing/builders.ts';
import { firstDifference, readSavedJob, requireSameJob, writeSavedJob } from './saved-job.ts';

const prepared = aPreparedJob({ stages: [aStage()] });
const text = { jobText: 'kind: FineTuneJob', fileName: 'job.yaml', baseDir: '/jobs' };

/** The job as it was given, read back, and what is asked of it. */
async function against(now: PreparedJob): Promise<void> {
  const out = await mkdtemp(path.join(tmpdir(), 'thaw-given-'));
  try {
    await writeSavedJob(out, text, prepared);
    const given = await readSavedJob(out);
    assert.deepEqual([given.jobText, given.fileName, given.baseDir], Object.values(text));
    requireSameJob(given, now);
  } finally {
    await rm(out, { recursive: true });
  }
}

const otherDigest = { jobDigest: `sha256:${'0'.repeat(64)}` } as const;
const { job } = prepared;

it('the same job may be resumed, even with a different number of trainers', async () => {
  await against(prepared);
  await against({ ...prepared, job: { ...job, trainers: { ...job.trainers, replicas: 4 } } });
});

for (const { what, now, message } of [
  {
    what: 'a field',
    now: { ...prepared, ...otherDigest, job: { ...job, train: { ...job.train, seed: job.train.seed + 1 } } },
    message: new RegExp(
      `the job has changed: found train\\.seed ${job.train.seed + 1}; expected ${job.train.seed}; a run`,
    ),
  },
  {
    what: 'a stage field, not the name or output URI',
    now: {
      ...prepared,
      ...otherDigest,
      job: {
        ...job,
        name: 'renamed',
        output: { ...job.output, uri: 'file:elsewhere' },
        stages: job.stages.map((stage) => ({ ...stage, l2sp: 0.5 })),
      },
    },
    message: /the job has changed: found stages\.0\.l2sp 0\.5; expected/,
  },
  {
    what: 'the model',
    now: { ...prepared, ...otherDigest, modelDigest: `sha256:${'1'.repeat(64)}` },
    message: /the model .* has changed: found sha256:1+; expected/,
  },
  {
    what: 'the data',
    now: { ...prepared, ...otherDigest, manifest: { ...prepared.manifest, digest: 'sha256:new' } },
    message: new RegExp(`dataset file:data has changed: found sha256:new; expected ${prepared.manifest.digest};`),
  },
] as const) {
  it(`resuming a changed job is rejected, and the error names the change: ${what}`, async () => {
    const data = { found: prepared.jobDigest, wanted: otherDigest.jobDigest };
    await assert.rejects(against(now as PreparedJob), { code: 'OutputConflict', message, data });
  });
}

for (const [part, field, value] of [
  ['trainers', 'threads', 4],
  ['trainers', 'engine', 'wasm'],
  ['trainers', 'products', 'bfloat16'],
  ['output', 'weights', 'last'],
  ['output', 'metric', 'loss'],
  ['output', 'calibrate', 'temperature'],
] as const) {
  it(`the changed-job error names ${part}.${field} by its path in the job file`, async () => {
    const changed = { ...prepared, ...otherDigest, job: { ...job, [part]: { ...job[part], [field]: value } } };
    await assert.rejects(against(changed), {
      message: new RegExp(`found ${part}\\.${field} ${JSON.stringify(value)};`),
    });
  });
}

it('comparing a job with its saved version detects a settings section that was added or removed', () => {
  const [off, on] = [{ mixup: null }, { mixup: { alpha: 1 } }];
  assert.deepEqual(firstDifference(off, on), { path: 'mixup', before: null, now: { alpha: 1 } });
  assert.deepEqual(firstDifference(on, off), { path: 'mixup', before: { alpha: 1 }, now: null });
});

it('readSavedJob rejects a folder in which no run was started', async () => {
  await assert.rejects(readSavedJob('/nowhere'), { code: 'OutputConflict', message: /no run .*given-job\.json/ });
});

it("the saved job file records the model's hub commit and the --set overrides", async (context) => {
  const out = await temporaryFolder(context);
  const pinned = { ...prepared, pretrained: { commit: 'abc' } } as PreparedJob;
  await writeSavedJob(out, { ...text, set: ['train.seed=8'] }, pinned);
  const given = await readSavedJob(out);
  assert.deepEqual([given.modelCommit, given.set], ['abc', ['train.seed=8']]);
  await writeFile(resultFiles(out).givenJob, JSON.stringify({ ...given, version: 2 }));
  await assert.rejects(readSavedJob(out), {
    code: 'VersionUnknown',
    message: /version 2;.*version 1/,
  });
});
