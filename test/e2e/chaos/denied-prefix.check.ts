// A bucket denies one prefix for a while. Real trainers must read its videos again, through all of their caches.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { type Disturbance, runJob } from '../../../bench/large-video/scenarios.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { bucketJob } from './bucket-job.ts';

const epochs = 40;

for (const [where, stage] of [
  ['a frozen stage', { trainable: ['head/**'], epochs: 5 * epochs }],
  ['an unfrozen stage', { trainable: ['**'], epochs, learningRate: 1e-4 }],
] as const) {
  test(`videos that are denied until ${where} has begun are read again in that stage`, async (context) => {
    const { setup, fields } = await bucketJob(await temporaryFolder(context), 80);
    const denied = Array.from({ length: 20 }, (_, i) => `clips/class1/${4 * i + 1}.mp4`);
    let reread: string[] = [];
    const disturb: Disturbance = async (job, bucket) => {
      await job.until(({ state }) => state === 'Gathering');
      bucket.faults = { archived: denied };
      await job.until(({ progress }) => (progress?.epochInStage ?? 0) > 0);
      bucket.faults = {};
      bucket.presigned.clear();
      await job.until(({ state }) => state === 'Succeeded');
      reread = denied.filter((key) => bucket.presigned.has(key));
    };
    const data = { ...fields.data, augment: [], maxBadSamples: 1 };
    const train = { ...fields.train, schedule: { stages: [{ name: 'only', ...stage }] } };
    const { out } = await runJob(setup, { replicas: 2, fields: { ...fields, data, train }, disturb });
    const { badSamples, test: tested }: Report = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
    context.diagnostic(JSON.stringify({ ...badSamples, listed: badSamples.listed[0] }));
    assert.deepEqual([reread, tested.badSamples], [denied, 0]);
    assert.equal(badSamples.recovered?.train, badSamples.counts.train);
  });
}
