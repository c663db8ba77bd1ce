// Videos in a bucket are archived and deleted while `thaw run` trains on them.

import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { withBucket } from '../../../bench/large-video/scenarios.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../../support/needed-parts.ts';
import { ownCache } from '../../support/own-cache.ts';
import type { SimulatedBucket } from '../../support/s3/simulated-bucket.ts';
import { eventsOf, startThaw, thawOutput, until } from '../../support/thaw-process.ts';
import { bucketJob } from './bucket-job.ts';

const cwd = await temporaryFolder({ after });
const { setup, fields } = await bucketJob(cwd, 200);
// Without augmentation, a trainer with a cache never needs a video again.
const stages = [
  { name: 'head', trainable: ['head/**'], epochs: 2 },
  { name: 'block', trainable: ['head/**', 'last(1)'], epochs: 2, learningRate: 1e-4 },
];
const job = {
  ...fields,
  task: 'videoClassification',
  model: setup.model,
  data: { ...fields.data, augment: [] },
  train: { ...fields.train, schedule: { stages } },
};
await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));

/** Starts a run, and slows the bucket down until the caller has changed it. */
async function startRun(bucket: SimulatedBucket, out: string) {
  const env = { ...bucket.env, THAW_CACHE: await ownCache(path.join(cwd, `${out}-cache`)) };
  const thaw = await startThaw(['run', 'job.yaml', '--out', out, '--trainers', '1', '--json'], { cwd, env });
  const event = (wanted: string) => until(thaw, () => eventsOf(thaw.stdout()).find(({ kind }) => kind === wanted));
  await until(thaw, () => bucket.presigned.size > 0 || undefined);
  bucket.latencyMilliseconds = 500;
  await event('trainerReady');
  bucket.latencyMilliseconds = 0;
  return { thaw, env, event };
}

describe('a run whose bucket changes', { skip: await skipWithoutEngine() }, () => {
  it('lists the lost videos, and resumes to the same weights with and without their cached features', () =>
    withBucket(setup, async (bucket) => {
      const keys = Array.from({ length: setup.clips }, (_, i) => `clips/class${i % 4}/${i}.mp4`);
      const archived = keys.splice(0, 2);
      bucket.faults = { archived };
      const { thaw, env, event } = await startRun(bucket, 'one');
      // The trainer has read the first one for its determinism check, which later trainers cannot repeat.
      const deleted = [[...bucket.presigned][0], keys.find((key) => !bucket.presigned.has(key))] as string[];
      for (const key of deleted) bucket.delete(key);
      await event('epochTrained');
      thaw.kill('SIGINT');
      await thaw.ended;
      await cp(path.join(cwd, 'one'), path.join(cwd, 'three'), { recursive: true });
      await thawOutput(['run', '--resume', 'one', '--trainers', '1'], { cwd, env });
      const emptyCache = { ...env, THAW_CACHE: await ownCache(path.join(cwd, 'three-cache')) };
      await thawOutput(['run', '--resume', 'three', '--trainers', '3'], { cwd, env: emptyCache });

      const read = (file: string) => readFile(path.join(cwd, file), 'utf8');
      const one: Report = JSON.parse(await read('one/report.json'));
      const three: Report = JSON.parse(await read('three/report.json'));
      assert.deepEqual([three.weightsDigest, three.badSamples], [one.weightsDigest, one.badSamples]);
      const steps = Object.fromEntries(
        one.badSamples.listed.map(({ id, skippedFromStep }) => [`clips/${id}`, skippedFromStep]),
      );
      assert.deepEqual(Object.keys(steps).sort(), [...archived, ...deleted].sort());
      assert.deepEqual([steps[archived[0] as string], Number(steps[deleted[0] as string]) > 1], [1, true]);
      assert.equal((await read('one/skipped-samples.csv')).trim().split('\n').length, 5);
    }));

  it("fails with the server's reason if all objects are denied", () =>
    withBucket(setup, async (bucket) => {
      const { thaw } = await startRun(bucket, 'denied');
      bucket.faults = { deniedMethod: 'GET' };
      const events = eventsOf((await thaw.ended).stdout).filter(
        ({ kind }) => kind === 'jobFailed' || kind === 'badSamples',
      );
      assert.deepEqual(
        events.map(({ code }) => code),
        ['SourceNotFound'],
      );
      assert.match(String(events[0]?.message), /403 AccessDenied/);
    }));
});
