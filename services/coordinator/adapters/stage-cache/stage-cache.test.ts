import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { type Digest, digestOfJson, fileNameOf } from '@thaw/common/data/digest.ts';
import { type BlobStore, diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { statesOf } from '../../core/state/cached-stage.ts';
import type { StageResult } from '../../core/state/state.ts';
import type { StageCache } from '../../runtime/ports.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { entriesToEvict } from './limits.ts';
import { createStageCache, type StageCacheOptions, stageMillisecondsMax } from './stage-cache.ts';
import { filesToRemove, listStages, removeFiles, resultFile, stageFolder } from './stage-folder.ts';

const now = Date.UTC(2026, 0, 5);
const epochsKey = `sha256:${'e'.repeat(64)}` as const;
const bad = [{ split: 'train', id: 'yes/7.png', reason: 'truncated' }];
/** Two stages as the real core caches them. `aJob` adds their states. */
const [first, second] = new JobDriver(aPlan({ stages: [aStage(), aStage({ name: 'block' })] }))
  .gather(2)
  .runToEnd([6, 5, 7, 8])
  .cachedStages() as [StageResult, StageResult];

let folder = '';
let cacheDirectory = '';
let warnings: object[] = [];

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-stages-'));
  cacheDirectory = path.join(folder, 'cache');
  warnings = [];
});
afterEach(() => rm(folder, { recursive: true, force: true }));

interface Job {
  readonly blobs: BlobStore;
  readonly stages: StageCache;
}

function aJob(name: string, changes: Partial<StageCacheOptions> = {}): Job {
  const blobs = diskBlobStore(path.join(folder, name));
  const log = { info: () => undefined, warn: (about: object) => warnings.push(about) };
  const options = { cacheDirectory, bytesMax: 1e6, since: 0, blobs, log, wall: () => now, ...changes };
  return { blobs, stages: createStageCache(options as StageCacheOptions) };
}

/** The stage with states that are really there: `size` bytes each, their content named by `what`. */
async function withStates(stage: StageResult, { blobs }: Job, what: string, size = 100): Promise<StageResult> {
  const put = (which: string): Promise<Digest> => blobs.put(`${what} ${which}`.padEnd(size));
  const latestState = { ...stage.latestState, digest: await put('last') };
  const best = stage.record.best && { ...stage.record.best, stored: { ...latestState, digest: await put('best') } };
  return { ...stage, latestState, record: { ...stage.record, best } };
}

function search({ stages }: Job, wanted: readonly StageResult[]) {
  return stages.find({ next: (found) => wanted[found.length]?.key ?? null, nextEpochs: () => null });
}

async function keepBoth(): Promise<readonly [StageResult, StageResult]> {
  const job = aJob('job');
  const results = [await withStates(first, job, 'first'), await withStates(second, job, 'second')] as const;
  for (const result of results) await job.stages.keep(result, bad);
  assert.deepEqual(warnings, []);
  return results;
}

const stateFile = (digest: string): string => path.join(stageFolder(cacheDirectory).states, fileNameOf(digest));
const fileOf = ({ key }: StageResult): string => resultFile(stageFolder(cacheDirectory), key);

describe('cached stages', () => {
  it('can be read back even if the stage was rolled back and has no best weights', async () => {
    const job = aJob('job');
    const stage = await withStates(first, job, 'first');
    const best = { epoch: 0, value: 0.5, stored: null };
    const undone = { ...stage, record: { ...stage.record, best, rolledBack: { toEpoch: null } } };
    await job.stages.keep(undone, bad);
    assert.deepEqual((await search(aJob('other'), [undone])).results, [undone]);
  });

  it('are offered as a starting point to a job that requests more epochs', async () => {
    const job = aJob('job');
    const stage = await withStates(first, job, 'first');
    const shorter = { ...stage, record: { ...stage.record, epochsKey } };
    await job.stages.keep(shorter, bad);
    const other = aJob('other');
    const found = await other.stages.find({ next: () => null, nextEpochs: () => epochsKey });
    assert.deepEqual([found.results, found.shorter], [[], { ...shorter, key: epochsKey }]);
    await other.blobs.verify(shorter.latestState.digest);
  });

  it('keep all optional fields when written and read back', async () => {
    const job = aJob('job');
    const stage = await withStates(first, job, 'first');
    const retention = { accuracy: 0.5, loss: 2, drop: 0.25 };
    const record = {
      ...stage.record,
      epochs: stage.record.epochs.map(({ accuracy: _, ...epoch }) => ({ ...epoch, validation: null, retention })),
      plateau: { best: 0.5, stale: 1 },
      entry: stage.latestState,
      ranking: { samples: 8, blocks: [{ block: 'a', gradient: 1, weights: 2, ratio: 0.5 }] },
      rolledBack: { drop: 0.25, maxDrop: 0.125, toEpoch: 0 },
      best: { epoch: 0, value: 0.5, stored: null },
    };
    await job.stages.keep({ ...stage, record }, []);
    assert.deepEqual((await search(aJob('other'), [stage])).results, [{ ...stage, record }]);
  });

  it('are copied into the blob store of another job that reuses them', async () => {
    const kept = await keepBoth();
    const other = aJob('other');
    const { results, badSamples } = await search(other, kept);
    assert.deepEqual(results, kept);
    assert.deepEqual(badSamples, bad);
    const digests = [kept[1].latestState.digest, kept[1].record.best?.stored?.digest as string];
    await rm(cacheDirectory, { recursive: true });
    for (const digest of digests) assert.equal((await other.blobs.read(digest)).length, 100);
  });

  it('include the bad samples of every split', async () => {
    const job = aJob('job');
    const badSamples = ['train', 'validation', 'test', 'retention'].map((split) => ({
      split,
      id: 'a',
      reason: 'torn',
    }));
    await job.stages.keep(await withStates(first, job, 'first'), badSamples);
    assert.deepEqual((await search(aJob('other'), [first])).badSamples, badSamples);
  });

  it('keep task-specific metrics such as MAE', async () => {
    const job = aJob('job');
    const measured = JSON.parse(JSON.stringify(first), (_, value) =>
      value?.macroF1 === undefined ? value : { loss: value.loss, mae: 12, r2: 0.5, count: value.count },
    ) as StageResult;
    const kept = await withStates(measured, job, 'first');
    await job.stages.keep(kept, []);
    assert.deepEqual((await search(aJob('other'), [kept])).results, [kept]);
    assert.match(JSON.stringify(kept), /"mae":12/);
    assert.deepEqual(warnings, []);
  });

  it('are reused up to the first one that is missing from the cache', async () => {
    const kept = await keepBoth();
    await rm(fileOf(kept[1]));
    assert.deepEqual((await search(aJob('other'), kept)).results, [kept[0]]);
  });

  it('are not reused if an earlier stage is missing from the cache', async () => {
    const kept = await keepBoth();
    await rm(fileOf(kept[0]));
    assert.deepEqual(await search(aJob('other'), kept), { results: [], badSamples: [] });
    assert.deepEqual(warnings, []);
  });

  it('leave no temporary files in the cache folder', async () => {
    await keepBoth();
    const names = await readdir(cacheDirectory, { recursive: true });
    assert.deepEqual(
      names.filter((name) => name.endsWith('.part')),
      [],
    );
  });

  const damages: readonly (readonly [string, (kept: StageResult) => Promise<unknown>])[] = [
    ['a truncated entry', async (kept) => writeFile(fileOf(kept), (await readFile(fileOf(kept))).subarray(0, 200))],
    ['a checksum mismatch', (kept) => edited(fileOf(kept), '"steps":8', '"steps":9')],
    ['an unknown version', (kept) => edited(fileOf(kept), '{"version":2', '{"version":3')],
    ['metrics in an unknown format', (kept) => resealed(fileOf(kept), '"count"', '"counted"')],
    ['a malformed key', (kept) => resealed(fileOf(kept), `"stage":1,"key":"${kept.key}"`, '"stage":1,"key":"other"')],
    [
      'an entry stored under the wrong key',
      async (kept) => writeFile(fileOf(kept), await readFile(fileOf({ ...kept, key: first.key }))),
    ],
    ['a missing state blob', (kept) => rm(stateFile(kept.latestState.digest))],
    ['a corrupt state blob', (kept) => edited(stateFile(kept.latestState.digest), 'second', 'secona')],
  ];
  for (const [what, damage] of damages) {
    it(`are skipped with a warning for ${what}, and earlier stages are still used`, async () => {
      const kept = await keepBoth();
      await damage(kept[1]);
      const other = aJob('other');
      const { results } = await search(other, kept);
      assert.deepEqual(results, kept.slice(0, 1));
      assert.equal(warnings.length, 1, JSON.stringify(warnings));
      assert.equal((await other.blobs.read(kept[0].latestState.digest)).length, 100);
    });
  }

  it('can be read from the older file format (version 1)', async () => {
    const [kept] = await keepBoth();
    await resealed(fileOf(kept), '"latestState"', '"held"');
    await edited(fileOf(kept), '{"version":2', '{"version":1');
    assert.deepEqual((await search(aJob('other'), [kept])).results, [kept]);
  });

  it('are ignored by a run with --fresh if they predate that run', async () => {
    const [kept] = await keepBoth();
    const endedAt = kept.record.endedAt as number;
    const fresh = aJob('job', { since: endedAt + 1 });
    assert.deepEqual((await search(fresh, [kept])).results, []);
    const later = { ...kept, record: { ...kept.record, endedAt: endedAt + 1 } };
    await fresh.stages.keep(later, []);
    assert.deepEqual((await search(fresh, [kept])).results, [later]);
  });

  it('are neither read nor written with a size limit of 0', async () => {
    const [kept] = await keepBoth();
    const off = aJob('job', { bytesMax: 0 });
    assert.deepEqual((await search(off, [kept])).results, []);
    await off.stages.keep({ ...kept, key: second.key }, []);
    assert.deepEqual([(await listStages(stageFolder(cacheDirectory))).length, warnings], [2, []]);
  });
});

describe('caching a finished stage', () => {
  it('logs a warning instead of failing if the cache cannot be written', async () => {
    await writeFile(cacheDirectory, 'a file where the folder should be');
    const job = aJob('job');
    await job.stages.keep(await withStates(first, job, 'first'), []);
    assert.deepEqual((await search(job, [first])).results, []);
    assert.equal(warnings.length, 2);
  });

  it('leaves no partial file in the cache if the weights cannot be read', async () => {
    const job = aJob('job');
    const stream = () => assert.fail('the disk is gone');
    await aJob('job', { blobs: { ...job.blobs, stream } }).stages.keep(await withStates(first, job, 'first'), []);
    assert.deepEqual([await readdir(stageFolder(cacheDirectory).states), warnings.length], [[], 1]);
  });

  it('is skipped with more than 50,000 bad samples', async () => {
    const job = aJob('job', { bytesMax: 1e9 });
    await job.stages.keep(await withStates(first, job, 'first'), new Array(50_001).fill(bad[0]));
    assert.deepEqual([await listStages(stageFolder(cacheDirectory)), warnings.length], [[], 1]);
  });

  it('is skipped if the stage exceeds the size limit', async () => {
    const job = aJob('job', { bytesMax: 150 });
    await job.stages.keep(await withStates(first, job, 'first'), []);
    assert.deepEqual(await listStages(stageFolder(cacheDirectory)), []);
    assert.equal(warnings.length, 1);
  });
});

describe('a cache lookup that finds a stage trained for fewer epochs than requested', () => {
  /** Caches both stages, the second also under its epochs key. Returns a lookup for a longer second stage. */
  async function keepShorter(changes: Partial<StageResult['record']> = {}) {
    const [before, last] = await keepBoth();
    await aJob('job').stages.keep({ ...last, record: { ...last.record, epochsKey, ...changes } }, bad);
    const other = aJob('other');
    const find = () =>
      other.stages.find({ next: ({ length }) => (length === 0 ? before.key : null), nextEpochs: () => epochsKey });
    return { before, last, other, find };
  }

  it("copies the cached weights into the job's blob store, so that training can continue from them", async () => {
    const { before, last, other, find } = await keepShorter();
    const { results, shorter, badSamples } = await find();
    assert.deepEqual([results, shorter?.latestState, badSamples], [[before], last.latestState, bad]);
    for (const digest of [before, last].flatMap(statesOf)) assert.ok(await other.blobs.has(digest));
  });

  it('marks the stages that it finds as recently used', async () => {
    const { before, find } = await keepShorter();
    await find();
    const used = (await listStages(stageFolder(cacheDirectory))).filter(({ usedAt }) => usedAt === now);
    assert.deepEqual(new Set(used.map(({ key }) => key)), new Set([before.key, epochsKey]));
  });

  it('skips that stage with a warning if its weights file is missing', async () => {
    const { before, last, find } = await keepShorter();
    await rm(stateFile(last.latestState.digest));
    assert.deepEqual([await find(), warnings.length], [{ results: [before], badSamples: bad }, 1]);
  });

  it('ignores that stage if it was rolled back', async () => {
    const { find } = await keepShorter({ rolledBack: { toEpoch: 0 }, best: { epoch: 3, value: 0.5, stored: null } });
    assert.deepEqual([(await find()).shorter, warnings], [undefined, []]);
  });
});

describe('stage cache eviction', () => {
  it('keeps a weights file that the evicted stage shares with a newer stage', async () => {
    const bytesMax = 25_000;
    const job = aJob('job', { bytesMax });
    const sized = await withStates(first, job, 'first', 10_000);
    await job.stages.keep(sized, []);
    await utimes(fileOf(sized), 1, now / 1000 - 60);
    const next = await withStates(second, job, 'second', 5000);
    await job.stages.keep({ ...next, latestState: sized.latestState }, []);
    assert.deepEqual(
      (await listStages(stageFolder(cacheDirectory))).map(({ key }) => key),
      [second.key],
    );
    const left = await readdir(stageFolder(cacheDirectory).states);
    assert.equal(left.length, 2);
    assert.ok(left.includes(fileNameOf(sized.latestState.digest)), 'a state that the new one shares stays');
  });

  it('treats a stage as most recently used after a cache hit', async () => {
    const kept = await keepBoth();
    for (const [i, one] of kept.entries()) await utimes(fileOf(one), 1, now / 1000 - 100 + i);
    await search(aJob('other', { wall: () => now }), kept.slice(0, 1));
    const [newest] = await listStages(stageFolder(cacheDirectory));
    assert.equal(newest?.key, first.key);
  });

  it('counts a training state shared by two stages only once toward the cache size', async () => {
    const job = aJob('job');
    const kept = [await withStates(first, job, 'same'), await withStates(second, job, 'same')];
    for (const one of kept) await job.stages.keep(one, []);
    for (const one of kept) await utimes(fileOf(one), 1, now / 1000);
    await writeFile(path.join(stageFolder(cacheDirectory).results, 'notes.json'), '{}');
    const [one, other] = kept.toSorted((a, b) => a.key.localeCompare(b.key)) as [StageResult, StageResult];
    const listed = await listStages(stageFolder(cacheDirectory));
    assert.deepEqual(
      listed.map(({ key, bytes }) => [key, bytes]),
      [
        [one.key, (await readFile(fileOf(one))).length + 200],
        [other.key, (await readFile(fileOf(other))).length],
      ],
    );
  });

  it('removes expired stages without error when two evictions run at once', async () => {
    const [old] = await keepBoth();
    await utimes(fileOf(old), 1, (now - stageMillisecondsMax) / 1000 - 1);
    const files = await removable(stageMillisecondsMax);
    assert.equal(files.length, 3);
    await Promise.all([removeFiles(files), removable(stageMillisecondsMax).then(removeFiles)]);
    const { states } = stageFolder(cacheDirectory);
    assert.equal((await listStages(stageFolder(cacheDirectory))).length, 1);
    assert.equal((await readdir(states)).length, 2);
  });

  it('removes old temporary files, but keeps recent ones whose write may be in progress', async () => {
    await keepBoth();
    const { states } = stageFolder(cacheDirectory);
    const [dead, alive] = ['incoming.1.part', 'incoming.2.part'].map((name) => path.join(states, name)) as [
      string,
      string,
    ];
    for (const file of [dead, alive]) await writeFile(file, 'x');
    await utimes(dead, 1, now / 1000 - 7200);
    await utimes(alive, 1, now / 1000 - 60);
    assert.deepEqual(await removable(Number.POSITIVE_INFINITY), [dead]);
  });

  it('keeps the weights of cache entries that were written in a newer format', async () => {
    const [, kept] = await keepBoth();
    await edited(fileOf(kept), '{"version":2', '{"version":3');
    await utimes(stateFile(kept.latestState.digest), 1, 1);
    assert.deepEqual(await removable(Number.POSITIVE_INFINITY), []);
  });
});

async function removable(millisecondsMax: number): Promise<string[]> {
  const kept = stageFolder(cacheDirectory);
  const all = await listStages(kept);
  const going = entriesToEvict(all, { bytesMax: Number.POSITIVE_INFINITY, millisecondsMax, now });
  return filesToRemove(kept, { all, going, now });
}

/** Edits a file and corrects its digest, so that only the content can give the edit away. */
async function resealed(file: string, from: string, to: string): Promise<void> {
  const { version, digest: _, ...content } = JSON.parse((await readFile(file, 'utf8')).replaceAll(from, to));
  await writeFile(file, JSON.stringify({ version, digest: digestOfJson(content), ...content }));
}

async function edited(file: string, from: string, to: string): Promise<void> {
  const text = await readFile(file, 'utf8');
  assert.ok(text.includes(from), `${from} in ${text}`);
  await writeFile(file, text.replace(from, to));
}
