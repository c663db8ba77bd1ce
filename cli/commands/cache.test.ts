import assert from 'node:assert/strict';
import { link, mkdir, mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { createStageCache } from '@thaw/coordinator/adapters/stage-cache/stage-cache.ts';
import { resultFile, stageFolder } from '@thaw/coordinator/adapters/stage-cache/stage-folder.ts';
import { aPlan, aStage, JobDriver } from '@thaw/coordinator/testing/builders.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { ageText, byteCount, cacheCommand, parseAge } from './cache.ts';

const day = 86_400;
const levelName = 'backbone/pool (ffffffffffff)';
let folder = '';

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-cache-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function run(...args: string[]) {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await cacheCommand(world).parseAsync(args, { from: 'user' });
  return world.stdoutText();
}

interface Item {
  readonly kind: string;
  readonly name: string;
  readonly bytes: number;
  readonly isRemovable: boolean;
}

const itemsOf = async (...args: string[]): Promise<Item[]> => {
  const { entries, removed } = JSON.parse(await run(...args, '--json')) as { entries?: Item[]; removed?: Item[] };
  return entries ?? removed ?? [];
};

/**
 * Two stages (10 and 1 days old), features (20 days), two blobs (40 and 2 days), samples (2 and 5 days), digests and
 * near-duplicates (3 days), and a very old installed component.
 */
async function fill(): Promise<void> {
  const cacheDirectory = path.join(folder, 'cache');
  const now = Date.now() / 1000;
  const stages = [aStage(), aStage({ name: 'block' })];
  const blobs = diskBlobStore(path.join(folder, 'job'));
  const log = { info: () => undefined, warn: (about: object) => assert.fail(JSON.stringify(about)) };
  const options = { cacheDirectory, bytesMax: 1e9, since: 0, blobs, log, wall: () => Date.now() };
  const kept = createStageCache(options as Parameters<typeof createStageCache>[0]);
  for (const [i, result] of new JobDriver(aPlan({ stages }))
    .gather(2)
    .runToEnd([5, 6, 7, 8])
    .cachedStages()
    .entries()) {
    const digest = await blobs.put(`state ${i}`.padEnd(5000));
    const latestState = { ...result.latestState, digest };
    const best = result.record.best && { ...result.record.best, stored: latestState };
    await kept.keep({ ...result, latestState, record: { ...result.record, best } }, []);
    const used = now - (i === 0 ? 10 : 1) * day;
    await utimes(resultFile(stageFolder(cacheDirectory), result.key), used, used);
  }
  for (const [name, size, age] of [
    [`features/v1/${'f'.repeat(64)}/1-2.pack`, 4000, 20],
    ['blobs/sha256-aa', 3000, 40],
    ['blobs/sha256-bb', 2000, 2],
    ['samples/v1/6-a.samples', 6, 5],
    ['samples/v1/4-b.samples', 4, 2],
    ['digests/flowers-0123456789ab', 1000, 3],
    ['lookalikes/sha256-cc.json', 500, 3],
    ['engine/tfjs-node/deps', 100_000, 900],
  ] as const) {
    const file = path.join(cacheDirectory, name);
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, 'x'.repeat(size));
    await utimes(file, now - age * day, now - age * day);
  }
  const about = path.join(cacheDirectory, 'features', 'v1', 'f'.repeat(64), 'level.json');
  await writeFile(about, '{"version": 1, "name": "backbone/pool", "rowBytes": 4}');
  await utimes(about, now - 20 * day, now - 20 * day);
}

describe('thaw cache', () => {
  it('lists entries by kind, with age and size', async () => {
    await fill();
    const items = await itemsOf('ls');
    assert.deepEqual(
      items.map(({ kind, name, isRemovable }) => [kind, name, isRemovable]),
      [
        ['stage', 'digits, stage block', true],
        ['stage', 'digits, stage head', true],
        ['features', 'backbone/pool (ffffffffffff)', true],
        ['blob', 'sha256:bb', true],
        ['blob', 'sha256:aa', true],
        ['samples', 'sent by coordinators', true],
        ['digests', 'flowers-0123456789ab', true],
        ['lookalikes', 'sha256:cc.json', true],
        ['engine', 'tfjs-node', false],
      ],
    );
    assert.equal(items.at(-1)?.bytes, 100_000);
    const text = await run('ls');
    assert.match(text, /^engine: 100\.0 kB, .*gc --all$/m);
    assert.match(text, /10 d ago {2}digits, stage head$/m);
    assert.ok(text.endsWith(` in ${path.join(folder, 'cache')}\n`));
  });

  it('shows the default limits for garbage collection in readable units in the help', () => {
    const options = cacheCommand(capturedWorld({ cwd: folder, cacheDirectory: folder })).commands[1]?.options ?? [];
    const said = options.flatMap(({ defaultValueDescription: text, defaultValue }) =>
      text === undefined ? [] : [[text, defaultValue]],
    );
    assert.deepEqual(said, [
      ['30d', parseAge('30d')],
      ['20Gi', byteCount('20Gi')],
    ]);
  });

  it('gc removes an abandoned partial blob, but not a blob that is being written', async () => {
    const blobs = path.join(folder, 'cache', 'blobs');
    await mkdir(blobs, { recursive: true });
    const now = Date.now() / 1000;
    for (const [name, ageHours] of [
      ['sha256-cc.1f.part', 0],
      ['sha256-dd.2e.part', 2],
    ] as const) {
      await writeFile(path.join(blobs, name), 'x');
      await utimes(path.join(blobs, name), now - ageHours * 3600, now - ageHours * 3600);
    }
    const gone = await itemsOf('gc', '--max-bytes', '0');
    assert.deepEqual(
      gone.map(({ name }) => name),
      ['sha256-dd.2e.part (unfinished)'],
    );
  });

  it('prints cache entries and their total size as JSON for ls and gc --dry-run', async () => {
    const cache = path.join(folder, 'cache');
    await writeFiles(cache, { 'blobs/sha256-aa': 'old', 'blobs/sha256-bb.part': 'coming' });
    await utimes(path.join(cache, 'blobs/sha256-aa'), 60, 60);
    const old = { kind: 'blob', name: 'sha256:aa', bytes: 3, usedAt: '1970-01-01T00:01:00.000Z', isRemovable: true };
    const { entries, ...listed } = JSON.parse(await run('ls', '--json'));
    assert.deepEqual([listed, entries[1]], [{ folder: cache, bytes: 9 }, old]);
    assert.match(await run('ls'), /^blob: 9 B\n/);
    assert.deepEqual(JSON.parse(await run('gc', '--dry-run', '--json')), { dryRun: true, bytes: 3, removed: [old] });
  });

  it('counts a hard-linked file once', async () => {
    const sources = path.join(folder, 'cache', 'sources');
    const [aa, bb] = ['a'.repeat(64), 'b'.repeat(64)];
    for (const name of [aa, bb]) await mkdir(path.join(sources, name), { recursive: true });
    await writeFile(path.join(sources, aa, 'shard.bin'), 'x'.repeat(1000));
    await link(path.join(sources, aa, 'shard.bin'), path.join(sources, bb, 'shard.bin'));
    await writeFile(path.join(sources, bb, 'model.json'), 'x'.repeat(10));
    const sizes = (await itemsOf('ls')).map(({ name, bytes }) => [name, bytes] as const);
    assert.deepEqual(Object.fromEntries(sizes), { [aa]: 1000, [bb]: 10 });
    assert.match(await run('ls'), /^sources: 1\.0 kB, .*gc --all$/m);
  });

  it('reports 0 B for an empty cache', async () => {
    assert.equal(await run('ls'), `0 B in ${path.join(folder, 'cache')}\n`);
    assert.equal(await run('gc'), 'removed 0 items, 0 B\n');
  });

  it('gc --all removes everything except files that Thaw did not create', async () => {
    await fill();
    const cache = path.join(folder, 'cache');
    await mkdir(path.join(cache, 'thesis', 'draft'), { recursive: true });
    assert.match(await run('ls'), /^thesis: 0 B, not removed by gc$/m);
    assert.match(await run('gc', '--all', '--dry-run'), /^would remove 9 items, /m);
    assert.match(await run('gc', '--all'), /^removed 9 items, /m);
    assert.deepEqual(
      (await itemsOf('ls')).map(({ name }) => name),
      ['draft'],
    );
  });

  for (const { args, gone } of [
    { args: [], gone: ['sha256:aa'] },
    { args: ['--max-age', '5d'], gone: ['digits, stage head', levelName, 'sha256:aa'] },
    // The newest stage and the newer blob fit. Everything older is removed, although the oldest blob alone would also
    // fit.
    { args: ['--max-bytes', '10000'], gone: ['digits, stage head', levelName, 'sha256:aa'] },
    {
      args: ['--max-bytes', '0'],
      gone: [
        ...['digits, stage block', 'sha256:bb', 'sent by coordinators', 'flowers-0123456789ab', 'sha256:cc.json'],
        ...['digits, stage head', levelName, 'sha256:aa'],
      ],
    },
  ]) {
    it(`gc ${args.join(' ')} evicts exactly these cache entries: ${gone.join(', ')}`, async () => {
      await fill();
      const before = (await itemsOf('ls')).map(({ name }) => name);
      assert.deepEqual(
        (await itemsOf('gc', ...args, '--dry-run')).map(({ name }) => name),
        gone,
      );
      assert.deepEqual(
        (await itemsOf('ls')).map(({ name }) => name),
        before,
      );
      const [one, other] = await Promise.all([itemsOf('gc', ...args), itemsOf('gc', ...args)]);
      assert.deepEqual(
        one.map(({ name }) => name),
        gone,
      );
      assert.ok(other.length <= gone.length);
      const after = (await itemsOf('ls')).map(({ name }) => name);
      assert.deepEqual(
        after,
        before.filter((name) => !gone.includes(name)),
      );
      const states = await readdir(stageFolder(path.join(folder, 'cache')).states);
      assert.equal(states.length, after.filter((name) => name.includes('stage')).length);
    });
  }
});

describe('the thaw cache command', () => {
  for (const [text, milliseconds] of [
    ['90m', 5_400_000],
    ['12h', 43_200_000],
    ['30d', 2_592_000_000],
  ] as const) {
    it(`accepts ${text} as a maximum age`, () => assert.equal(parseAge(text), milliseconds));
  }
  for (const [text, bytes] of [
    ['1000', 1000],
    ['20Gi', 20 * 2 ** 30],
    ['0', 0],
  ] as const) {
    it(`accepts ${text} as a maximum size`, () => assert.equal(byteCount(text), bytes));
  }
  for (const text of ['', '30', '-1d', '1.5h', '3w']) {
    it(`rejects "${text}" as a maximum age`, () =>
      assert.throws(() => parseAge(text), {
        message: new RegExp(`^found "${text}"; .*minutes`),
      }));
  }
  for (const text of ['', '20GB', '-1', '1e3']) {
    it(`rejects "${text}" as a maximum size`, () =>
      assert.throws(() => byteCount(text), { message: new RegExp(`^found "${text}"; expected bytes, such as 20Gi`) }));
  }
  for (const [milliseconds, text] of [
    [-5, '0 min'],
    [59_000, '0 min'],
    [3_599_999, '59 min'],
    [3_600_000, '1 h'],
    [7_199_999, '1 h'],
    [86_400_000, '1 d'],
    [172_800_000, '2 d'],
  ] as const) {
    it(`shows an age of ${milliseconds} ms as ${text}`, () => assert.equal(ageText(milliseconds), text));
  }
});
