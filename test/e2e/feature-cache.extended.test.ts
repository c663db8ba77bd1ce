// The trained weights do not depend on the state of the feature cache: on, off, too small, warm, partly filled by a
// killed run, or corrupt. The cache stays within its budgets, and cached features are computed only once.

import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pathWithBroker } from '../support/broker-on-path.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine, skipWithoutNatsServer } from '../support/needed-parts.ts';
import { forgetWriters, ownCache, packsBelow } from '../support/own-cache.ts';
import { holdAfterStep } from '../support/pacing.ts';
import { eventsOf, killAll, startThaw, thawOutput, until } from '../support/thaw-process.ts';

interface Budgets {
  readonly memory: string;
  readonly disk: string;
}

const plenty: Budgets = { memory: '64Mi', disk: '64Mi' };
const perClass = 30;
const samples = 3 * perClass;

/** With the plain JavaScript engine, computing a sample's features is much slower than reading them. */
const slowlyComputed: Fields = {
  spec: {
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2 }] } },
    trainers: { engine: 'cpu', cache: plenty },
  },
};

describe('a job whose feature cache', { skip: await skipWithoutEngine() }, () => {
  let folder = '';
  let first: string | null = null;

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-features-'));
    await ownCache(path.join(folder, 'cache'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const features = (): string => path.join(folder, 'cache', 'features', 'v1');

  /** Runs the job with two trainers and returns their logs. */
  const run = async (name: string, cache: Budgets): Promise<string> => {
    const cwd = path.join(folder, name);
    await writeTinyJob(cwd, { changes: { spec: { trainers: { replicas: 2, cache } } } });
    // Disables the stage cache, because a reused stage computes no features.
    const env = { THAW_CACHE: path.join(folder, 'cache'), THAW_STAGE_BYTES: '0' };
    await thawOutput(['run', 'job.yaml', '--out', 'out', '--json'], { cwd, env });
    const { report, logs } = resultFiles(path.join(cwd, 'out'));
    const { weightsDigest } = JSON.parse(await readFile(report, 'utf8')) as Report;
    first ??= weightsDigest;
    assert.equal(weightsDigest, first);
    const files = (await readdir(logs)).filter((file) => file.startsWith('trainer-') && file.endsWith('.jsonl'));
    return (await Promise.all(files.map((file) => readFile(path.join(logs, file), 'utf8')))).join('');
  };

  it('is disabled writes no features to disk', async () => {
    assert.match(await run('off', { memory: '0', disk: '0' }), /features of 0 of \d+ samples fit/);
    assert.equal(await bytesUnder(features()), 0);
  });

  it('is too small stays within the size limit and trains the same weights as an uncached job', async () => {
    assert.match(await run('small', { memory: '1k', disk: '8Ki' }), /features of \d+ of \d+ samples fit/);
    const bytes = await bytesUnder(features());
    assert.ok(bytes > 0 && bytes <= 8 * 1024, `${bytes} bytes`);
  });

  it('is large enough caches all features and trains the same weights as an uncached job', async () => {
    await rm(features(), { recursive: true });
    assert.doesNotMatch(await run('on', plenty), /samples fit|damaged/);
  });

  it('was filled by another machine verifies the features and then reuses them', async () => {
    await forgetWriters(features());
    assert.match(await run('warm', plenty), /features at .* are read from the cache/);
    const { featureCache } = await reportIn(folder, 'warm', 'out');
    const { proved = 0, choices = [], fromMemory = 0, savedSeconds = 0 } = featureCache ?? {};
    assert.ok(proved > 0 && fromMemory > 0 && savedSeconds > 0, JSON.stringify(featureCache));
    assert.ok(choices.length > 0 && choices.every(({ otherBits }) => !otherBits), JSON.stringify(choices));
  });

  it('is corrupt logs a warning and trains the same weights as an uncached job', async () => {
    const packs = (await readdir(features(), { recursive: true })).filter((file) => file.endsWith('.pack'));
    assert.ok(packs.length >= 2, packs.join());
    for (const [i, name] of packs.entries()) {
      const pack = path.join(features(), name);
      const bytes = await readFile(pack);
      if (i % 2 === 0) await truncate(pack, Math.floor(bytes.length * 0.6));
      else
        await writeFile(
          pack,
          bytes.map((byte, at) => (at % 512 === 511 ? byte ^ 1 : byte)),
        );
    }
    assert.match(await run('damaged', plenty), /the feature cache is damaged/);
  });
});

describe('the frozen part of the backbone in a three-stage job', { skip: await skipWithoutEngine() }, () => {
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 2 },
    { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 2, learningRate: 0.002 },
    { name: 'two-blocks', trainable: ['head/**', 'last(2)'], epochs: 2, learningRate: 0.001 },
  ];
  let first: string | null = null;

  for (const [where, cache] of [
    ['in memory', { ...plenty, disk: '0' }],
    ['on disk', { ...plenty, memory: '0' }],
  ] as const) {
    it(`runs once per sample, and its features are then cached ${where}`, async (context) => {
      const folder = await temporaryFolder(context);
      const spec = { train: { schedule: { stages } }, trainers: { replicas: 2, cache } };
      await writeTinyJob(folder, { changes: { spec }, images: { perClass } });
      const { computed, fromMemory, fromDisk, weightsDigest } = await finished(folder, 'out', {});
      first ??= weightsDigest;
      assert.equal(weightsDigest, first);
      assert.equal(computed, samples);
      // Each stage has two epochs, which train on 80% of the samples and validate on 10%. The remaining 10% are
      // tested once.
      const read = where === 'in memory' ? fromMemory : fromDisk;
      assert.equal(read, 3 * 2 * (samples - samples / 10) + samples / 10);
    });
  }
});

describe('a job that was killed while it filled its cache', { skip: skipWithoutNatsServer() }, () => {
  let folder = '';
  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-half-filled-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('reuses the cached features when rerun, and ends with bitwise identical weights', async () => {
    await writeTinyJob(folder, { changes: slowlyComputed, images: { perClass } });
    const cache = await ownCache(path.join(folder, 'cache'));
    const env = { THAW_CACHE: cache, THAW_STAGE_BYTES: '0' };
    const image = await aValidationImage(folder, cache);
    // After the dataset is indexed, a FIFO without a writer replaces the image, so one trainer blocks until the kill.
    const PATH = await pathWithBroker(folder, `mv '${image}' '${image}.away'\nmkfifo '${image}'`);
    const args = ['run', 'job.yaml', '--out', 'killed', '--json', '--trainers', '2'];
    const killed = await startThaw(args, { cwd: folder, env: { ...env, PATH } });
    await until(killed, async () => (await completeEntries(cache)) > 0);
    await killAll(killed);
    await rename(`${image}.away`, image);
    const complete = await completeEntries(cache);
    assert.ok(complete > 0 && complete < samples, `${complete} of ${samples} entries were complete`);

    const again = await finished(folder, 'again', env);
    const undisturbed = await finished(folder, 'undisturbed', { THAW_STAGE_BYTES: '0' });
    assert.deepEqual([undisturbed.computed, again.computed], [samples, samples - complete]);
    assert.equal(again.weightsDigest, undisturbed.weightsDigest);
  });
});

describe('features for a later job that unfreezes other layers', { skip: skipWithoutNatsServer() }, () => {
  it('are precomputed by an earlier job with the cache.alsoFor option', async (context) => {
    const folder = await temporaryFolder(context);
    const env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')), THAW_STAGE_BYTES: '0' };
    const lastBlock = ['head/**', 'last(1)'];
    const train = (trainable: readonly string[], cache: object): Promise<string> => {
      const stages = [{ name: 'only', trainable, epochs: 1 }];
      const spec = { train: { schedule: { stages } }, trainers: { engine: 'cpu', cache: { ...plenty, ...cache } } };
      return writeTinyJob(folder, { changes: { spec }, images: { perClass } });
    };
    await train(['head/**'], { alsoFor: [lastBlock] });
    const first = await finished(folder, 'head', env);
    await train(lastBlock, {});
    const next = await finished(folder, 'blocks', env);
    assert.deepEqual([first.computed, next.computed, next.read], [samples, 0, samples]);
  });
});

describe('a trainer that is killed', { skip: skipWithoutNatsServer() }, () => {
  it('does not force the remaining trainers to recompute the features that it cached', async (context) => {
    const folder = await temporaryFolder(context);
    const stages = [{ name: 'head', trainable: ['head/**'], epochs: 5 }];
    const spec = { train: { schedule: { stages } }, trainers: { replicas: 2, engine: 'cpu', cache: plenty } };
    await writeTinyJob(folder, { changes: { spec }, images: { perClass } });
    const { env, release } = await holdAfterStep(folder, 4);
    const thaw = await startThaw(['run', 'job.yaml', '--out', 'out', '--json'], { cwd: folder, env });
    await until(thaw, async () => eventsOf(thaw.stdout()).some(({ kind }) => kind === 'epochEvaluated'));
    const trainer = (await thaw.family()).find(({ role }) => role === 'trainer');
    process.kill(trainer?.pid as number, 'SIGKILL');
    await release();
    const { status, said } = await thaw.ended;
    assert.equal(status, 0, said);
    assert.equal((await reported(folder, 'out')).computed, samples);
  });
});

/** The determinism check reads only training images. */
async function aValidationImage(folder: string, cacheDirectory: string): Promise<string> {
  const jobText = await readFile(path.join(folder, 'job.yaml'), 'utf8');
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory });
  const [image] = prepared.manifest.sets.validation.paths;
  assert.ok(image);
  return path.resolve(prepared.dataRoot, image);
}

/** Runs the job to completion. Returns its cache statistics and weights digest. */
async function finished(cwd: string, out: string, env: NodeJS.ProcessEnv) {
  await thawOutput(['run', 'job.yaml', '--out', out, '--json'], { cwd, env });
  return reported(cwd, out);
}

async function reported(cwd: string, out: string) {
  const text = await readFile(resultFiles(path.join(cwd, out)).report, 'utf8');
  const { weightsDigest, featureCache } = JSON.parse(text) as Report;
  assert.ok(featureCache, text);
  return { weightsDigest, ...featureCache };
}

/** Counts the entries that another process would find in all pack files of a cache folder. */
async function completeEntries(cache: string): Promise<number> {
  const packs = (await packsBelow(path.join(cache, 'features'))).filter(
    ({ level }) => !['fingerprints', 'pooled features'].includes(level.name),
  );
  return packs.reduce((sum, { rows }) => sum + rows.size, 0);
}

async function bytesUnder(directory: string): Promise<number> {
  const files = await readdir(directory, { recursive: true, withFileTypes: true }).catch(() => []);
  const sizes = files.map(async (file) =>
    file.isFile() ? (await stat(path.join(file.parentPath, file.name))).size : 0,
  );
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}
