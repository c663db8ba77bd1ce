// Features computed on one machine are read by all others. Separate cache folders simulate the machines.

import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutNatsServer } from '../support/needed-parts.ts';
import { forgetWriters, ownCache } from '../support/own-cache.ts';
import { startS3Server } from '../support/s3/s3-server.ts';
import { eventsOf, thawOutput } from '../support/thaw-process.ts';

const perClass = 20;
const samples = 3 * perClass;
/** The number of samples that a machine recomputes to verify the shared features. */
const blockSize = 32;

const folder = await temporaryFolder({ after });

describe('features in a shared cache', { skip: skipWithoutNatsServer() }, () => {
  let job = '';
  let variables: NodeJS.ProcessEnv = {};
  before(async () => {
    const stages = [{ name: 'head', trainable: ['head/**'], epochs: 2 }];
    // With the plain JavaScript engine, computing a sample's features is much slower than reading them.
    const trainers = { replicas: 1, engine: 'cpu', cache: { shared: 'file:features' } };
    await writeTinyJob(folder, {
      changes: { spec: { data: { shards: 1 }, train: { schedule: { stages } }, trainers } },
      images: { perClass },
    });
    job = await readFile(path.join(folder, 'job.yaml'), 'utf8');
  });

  const onMachine = async (name: string, ...more: string[]) => {
    const cache = await ownCache(path.join(folder, `cache-of-${name}`));
    const env = { ...variables, THAW_CACHE: cache, THAW_STAGE_BYTES: '0' };
    await thawOutput(['run', 'job.yaml', '--out', name, '--json', ...more], { cwd: folder, env });
    const text = await readFile(resultFiles(path.join(folder, name)).report, 'utf8');
    const { weightsDigest, featureCache } = JSON.parse(text) as Report;
    assert.ok(featureCache, text);
    return { weightsDigest, ...featureCache };
  };

  it('are computed by the first job and reused by later jobs on any machine', async () => {
    const first = await onMachine('first');
    assert.deepEqual([first.computed, first.proved ?? 0], [samples, 0]);
    await forgetWriters(path.join(folder, 'features'));
    const second = await onMachine('second');
    assert.deepEqual([second.computed, second.proved], [0, blockSize]);
    assert.equal(second.weightsDigest, first.weightsDigest);

    // More trainers than shards: they share the first pass, then one trains.
    await rm(path.join(folder, 'features'), { recursive: true });
    const third = await onMachine('third', '--trainers', '3');
    assert.equal(third.weightsDigest, first.weightsDigest);
    assert.equal(third.computed, samples);
    const events = eventsOf(await readFile(resultFiles(path.join(folder, 'third')).events, 'utf8'));
    const generations = events.flatMap((event) =>
      event.kind === 'generationStarted' ? [(event.trainers as string[]).length] : [],
    );
    assert.deepEqual([Math.max(...generations), generations.at(-1)], [3, 1]);
  });

  it('can be stored in a bucket for which trainers have no credentials', async (context) => {
    const server = await startS3Server(path.join(folder, 'buckets'), { 'videos/about.txt': 'a bucket with files' });
    if (typeof server === 'string') return context.skip(server);
    context.after(() => server.stop());
    const { endpoint, reader } = server;
    variables = {
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: reader.accessKeyId,
      AWS_SECRET_ACCESS_KEY: reader.secretAccessKey,
    };
    await writeFile(path.join(folder, 'job.yaml'), job.replace('file:features', 's3://videos/of/thaw'));
    const first = await onMachine('writer', '--trainers', '2');
    const second = await onMachine('reader');
    // Both runs have the same result in the determinism check, so no further block is verified.
    assert.deepEqual([first.computed, second.computed, second.proved], [samples, 0, 0]);
    assert.equal(second.weightsDigest, first.weightsDigest);
  });
});
