import assert from 'node:assert/strict';
import { readdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { Logger } from '@thaw/common/system/logger.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { newBoardBuffer, progressBoard } from '../../comms/progress-board.ts';
import { diskRows } from '../disk/disk-rows.ts';
import { noFeatureCounts, samplesComputed } from '../feature-counts.ts';
import { featureSource } from '../feature-source.ts';
import { featureStore } from '../feature-store.ts';
import type { Entry, Level, SampleRef } from '../level.ts';
import { memoryRows } from '../memory-rows.ts';
import type { SharedFiles } from './shared-files.ts';
import { sharedFolder } from './shared-folder.ts';
import { sharedRows } from './shared-rows.ts';

const rowBytes = 64;
const level: Level = { key: 'a'.repeat(64), name: 'level a', rowBytes };
const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));
const rowOf = ({ index }: SampleRef): Uint8Array => new Uint8Array(rowBytes).fill(index + 1);
const entries = (...indices: number[]): Entry[] => refs(...indices).map((ref) => [ref, rowOf(ref)]);
const keyOf = ({ index }: SampleRef): string => String(index).padStart(32, '0');

/** Opens the shared cache as another machine would. */
function opened(root: string, { waitingBytesMax = 1e6, instead = {} as Partial<SharedFiles> } = {}) {
  const warnings: string[] = [];
  const log = { warn: (_: object, text: string) => warnings.push(text), info: () => {} } as unknown as Logger;
  const counts = noFeatureCounts();
  const clock = { milliseconds: 5000 };
  const now = (): Date => new Date(clock.milliseconds);
  const files = { ...sharedFolder(root, now), ...instead };
  const rows = sharedRows({ files, keyOf, counts, log, now, waitingBytesMax });
  rows.retain([level]);
  rows.reserveLevels([{ level, refs: [] }]);
  const unproven = (...indices: number[]): boolean[] => refs(...indices).map((ref) => rows.hasUnverified(level, ref));
  return { rows, counts, warnings, clock, unproven };
}

async function filesIn(root: string): Promise<string[]> {
  const names = await readdir(path.join(root, level.key)).catch(() => []);
  return names.filter((name) => name !== 'level.json').map((name) => path.join(root, level.key, name));
}

async function shared(context: TestContext, ...indices: number[]) {
  const root = await temporaryFolder(context);
  const { rows } = opened(root);
  rows.append(level, entries(...indices));
  await rows.publish();
  const [file = ''] = await filesIn(root);
  return { root, rows, file };
}

test('a machine reads rows published by another after verifying them', async (context) => {
  const root = await temporaryFolder(context);
  const first = opened(root);
  const second = opened(root);
  first.rows.append(level, entries(0, 1));
  await second.rows.rescan(level);
  assert.deepEqual([await filesIn(root), second.unproven(0)], [[], [false]], 'rows wait for their file');
  assert.ok(first.rows.has(level, refs(1)[0] as SampleRef), 'who computed them has them at once');
  await first.rows.publish();
  await second.rows.rescan(level);
  assert.deepEqual(second.unproven(0, 1, 2), [true, true, false]);
  second.rows.markVerified(level);
  assert.ok(refs(0, 1).every((ref) => second.rows.has(level, ref)));
  const read = await second.rows.read(level, refs(0, 1));
  assert.deepEqual(
    read.map((row) => new Uint8Array(row ?? [])),
    refs(0, 1).map(rowOf),
  );
  assert.deepEqual([second.warnings, second.counts.corrupt], [[], 0]);
});

test('equal rows make one file, whoever computes them', async (context) => {
  const root = await temporaryFolder(context);
  const machines = [opened(root), opened(root)];
  for (const { rows } of machines) {
    rows.append(level, entries(3, 4));
    await rows.publish();
  }
  assert.equal((await filesIn(root)).length, 1);
});

test('rows are published when they are many, or have waited for a minute', async (context) => {
  const root = await temporaryFolder(context);
  const { rows, clock } = opened(root, { waitingBytesMax: 3 * rowBytes });
  rows.append(level, entries(0, 1));
  assert.equal((await filesIn(root)).length, 0);
  rows.append(level, entries(2));
  assert.equal((await filesIn(root)).length, 1);
  rows.append(level, entries(3));
  clock.milliseconds += 60_000;
  rows.append(level, entries(4));
  assert.equal((await filesIn(root)).length, 2);
});

/** Storage that takes one event loop turn per file, and the row counts of the files it received. */
function aSlowPlace() {
  const written: number[] = [];
  const write: SharedFiles['write'] = async (_, { locations }) => void written.push(await turn(locations.size));
  return { written, ...opened('nowhere', { instead: { write } }) };
}

test('the minute counts from the first row of a file, which holds all that came since', async () => {
  const { rows, clock, written } = aSlowPlace();
  for (const [index, milliseconds] of [0, 30_000, 29_999, 1, 1, 59_999].entries()) {
    clock.milliseconds += milliseconds;
    rows.append(level, entries(index));
  }
  await rows.publish();
  assert.deepEqual(written, [4, 2]);
});

test('a buffered row is a copy, and is shared once', async () => {
  const { rows, written } = aSlowPlace();
  const [ref] = refs(0) as [SampleRef];
  const row = rowOf(ref);
  rows.append(level, [[ref, row]]);
  row.fill(0);
  assert.deepEqual(await rows.read(level, [ref]), [rowOf(ref)]);
  await rows.publish();
  rows.append(level, entries(0));
  await rows.publish();
  assert.deepEqual(written, [1]);
});

test('a level that is dropped is forgotten, and its rows are published', async (context) => {
  const { root, rows } = await shared(context, 0);
  rows.append(level, entries(1));
  rows.retain([]);
  assert.deepEqual([rows.has(level, refs(0)[0] as SampleRef), (await filesIn(root)).length], [false, 2]);
});

const harms: [string, (file: string) => Promise<void>][] = [
  ['torn', (file) => truncate(file, 300)],
  [
    'of another name than it should have',
    (file) => rename(file, path.join(path.dirname(file), `${'0'.repeat(64)}.pack`)),
  ],
  ['no pack at all', (file) => writeFile(file, 'not what you look for'.repeat(10))],
];

for (const [what, harm] of harms) {
  test(`a file that is ${what} is ignored and logged once`, async (context) => {
    const { root, file } = await shared(context, 0, 1, 2);
    await harm(file);
    const { rows, unproven, warnings, counts } = opened(root);
    for (let look = 0; look < 2; look++) await rows.rescan(level);
    assert.deepEqual([unproven(0, 1, 2), counts.corrupt], [[false, false, false], 1]);
    assert.match(warnings.join(), /unusable: .*\.pack: /);
  });
}

test('a file that somebody removes meanwhile costs its rows and nothing else', async (context) => {
  const { root, file } = await shared(context, 0, 1);
  const { rows, unproven, warnings } = opened(root);
  await rows.rescan(level);
  await rm(file);
  assert.deepEqual(await rows.read(level, refs(0)), [undefined]);
  assert.deepEqual(unproven(0, 1), [false, false]);
  assert.ok(warnings.join().includes(`${root}: ${path.basename(file)}: ENOENT`), warnings.join());
  rows.append(level, entries(0, 1));
  await rows.publish();
  assert.equal((await filesIn(root)).length, 1);
});

test('a read-only folder is logged once and still read', async (context) => {
  const { root } = await shared(context, 0);
  await writeFile(path.join(root, 'b'.repeat(64)), 'a file where a folder should be');
  const other: Level = { ...level, key: 'b'.repeat(64) };
  const { rows, warnings, unproven } = opened(root);
  await rows.rescan(level);
  rows.reserveLevels([{ level: other, refs: [] }]);
  for (const index of [1, 2]) {
    rows.append(other, entries(index));
    await rows.publish();
  }
  assert.deepEqual([warnings.length, rows.roomFor(other), unproven(0)], [1, 0, [true]]);
  assert.match(warnings[0] ?? '', /^stopped writing .*continues$/);
  rows.append(other, entries(3));
  assert.deepEqual(await rows.read(other, refs(3)), [undefined], 'no row waits for it any more');
});

test('a corrupt row does not affect the others', async (context) => {
  const { root, file } = await shared(context, 0, 1, 2);
  const { rows, unproven, warnings, counts } = opened(root);
  await rows.rescan(level);
  const bytes = await readFile(file);
  bytes[bytes.indexOf(Buffer.alloc(rowBytes, 2)) + rowBytes / 2] = 0;
  await writeFile(file, bytes);
  const read = await rows.read(level, refs(2, 1, 0));
  assert.deepEqual([read.map((row) => row?.[0]), unproven(0, 1, 2)], [[3, undefined, 1], [true, false, true]]); // biome-ignore format: a table
  assert.deepEqual([counts.corrupt, /checksum .*sample 0+1;/.test(warnings.join())], [1, true]);
});

test('storage that cannot be listed is logged once and not retried', async (context) => {
  const names = () => Promise.reject(new Error('no answer'));
  const { rows, warnings } = opened(await temporaryFolder(context), { instead: { names } });
  for (let look = 0; look < 2; look++) await rows.rescan(level);
  assert.match(warnings.join('\n'), /^cannot list .*: no answer;.*$/);
});

test('a disabled or unneeded level accepts no rows, and a disabled one returns none', async (context) => {
  const { root, rows, file } = await shared(context, 0);
  const [ref] = refs(0) as [SampleRef];
  assert.deepEqual([rows.roomFor(level), rows.bytesWritten], [Number.POSITIVE_INFINITY, (await readFile(file)).length]);
  rows.reserveLevels([]);
  rows.append(level, entries(1));
  assert.deepEqual([rows.roomFor(level), rows.has(level, ref), rows.isDisabled(level)], [0, true, false]);
  rows.reserveLevels([{ level, refs: [] }]);
  rows.disable(level);
  rows.append(level, entries(2));
  assert.deepEqual([rows.roomFor(level), rows.has(level, ref), rows.isDisabled(level)], [0, false, true]);
  await rows.publish();
  assert.deepEqual(await filesIn(root), [file]);
});

test('the fastest read order is by file, then by offset', async (context) => {
  const { rows } = await shared(context, 0, 2, 4);
  rows.append(level, entries(1, 3));
  await rows.publish();
  const order = rows.inOrder(level, refs(4, 3, 9, 2, 1, 0)).map(({ index }) => index);
  assert.ok(['0,2,4,1,3', '1,3,0,2,4'].includes(order.join()), order.join());
});

test('rows in flight to slow storage are readable, and a third pending file applies backpressure', async (context) => {
  const arrivals: (() => void)[] = [];
  const write = () => new Promise<void>((resolve) => arrivals.push(resolve));
  const { rows } = opened(await temporaryFolder(context), { waitingBytesMax: rowBytes, instead: { write } });
  const keepsPace = () => Promise.race([rows.throttle().then(() => true), turn(false)]);
  for (const index of [0, 1]) rows.append(level, entries(index));
  assert.equal(await keepsPace(), true);
  rows.append(level, entries(2));
  assert.equal(await keepsPace(), false);
  assert.deepEqual(await rows.read(level, refs(1, 5, 2)), [...refs(1).map(rowOf), undefined, ...refs(2).map(rowOf)]);
  const other: Level = { ...level, key: 'b'.repeat(64) };
  await rows.rescan(other);
  assert.deepEqual(await rows.read(other, refs(1)), [undefined], 'they are rows of their own level');
  arrivals[0]?.();
  assert.equal(await keepsPace(), true);
});

test('a bad sample is not shared', async (context) => {
  const root = await temporaryFolder(context);
  const { rows } = opened(root);
  rows.append(level, [[refs(0)[0] as SampleRef, 'bad']]);
  await rows.publish();
  assert.deepEqual(await filesIn(root), []);
});

test('replicates shared rows that fit locally, and local rows that are not shared yet', async (context) => {
  const { root, rows } = await shared(context, 2, 1, 0, 3);
  const all = refs(0, 1, 2, 3, 7, 8);
  const memory = memoryRows(4 * rowBytes);
  memory.reserveLevels([{ level, refs: all }]);
  memory.put(level, entries(1, 7));
  const toSpread = (location: typeof rows): number[] =>
    featureStore(memory, null, location)
      .toReplicate(level, all)
      .map(({ index }) => index);
  assert.deepEqual(toSpread(rows), [2, 0, 7]);
  const unproven = opened(root).rows;
  await unproven.rescan(level);
  assert.deepEqual(toSpread(unproven), [7]);
  rows.reserveLevels([]);
  assert.deepEqual(toSpread(rows), [2, 0]);
  const store = featureStore(memory, null, rows);
  await store.replicate(level, refs(8, 2));
  assert.deepEqual(
    all.map((ref) => store.tierOf(level, ref)),
    ['disk', 'memory', 'memory', 'disk', 'memory', null],
  );
});

/** A trainer on a machine of its own: samples of one byte, of which the frozen part makes 16 numbers. */
function aTrainer(root: string, cache: string, memoryBytes = 1e6, readBefore: readonly SampleRef[] = []) {
  const blockSize = 4;
  const loaded: number[] = [];
  const counts = noFeatureCounts();
  const log = { warn: (_: object, text: string) => assert.fail(text), info: () => {} } as unknown as Logger;
  const opening = { keyOf, counts, log, now: () => new Date() };
  const disk = diskRows({ ...opening, root: cache, budgetBytes: 1e6 });
  const store = featureStore(
    memoryRows(memoryBytes),
    disk,
    sharedRows({ ...opening, files: sharedFolder(root, opening.now) }),
  );
  store.retain([level]);
  const computing = (input: Uint8Array): Float32Array[] => {
    // Computing must be slower than reading, or rows would be recomputed.
    const until = performance.now() + 20;
    while (performance.now() < until);
    return [Float32Array.from({ length: 16 * blockSize }, (_, i) => input[Math.floor(i / 16)] as number)];
  };
  const source = featureSource({
    ...{ level, boundaryFloats: 16, inputLevel: null, store, counts, blockSize, readBefore },
    routes: [{ from: null, passes: [], start: (input) => () => computing(input) }],
    loadBlock: async (wanted) => {
      loaded.push(...wanted.map(({ index }) => index));
      const input = new Uint8Array(blockSize);
      for (const [row, { index }] of wanted.entries()) input[row] = index + 10;
      return { input, present: wanted.map(() => true) };
    },
    board: progressBoard(newBoardBuffer()),
    checkCanceled: async () => {},
  });
  return { source, counts, store, loaded };
}

test('a trainer on another machine computes one block to verify the rest', async (context) => {
  const folders = await Promise.all(Array.from({ length: 4 }, () => temporaryFolder(context)));
  const [root, ...caches] = folders as [string, string, string, string];
  const all = refs(...Array(12).keys());
  const first = aTrainer(root, caches[0]);
  await first.source.fill(all);
  assert.equal(samplesComputed(first.counts), 12);
  for (const memoryBytes of [1e6, 0]) {
    const { source, counts, store } = aTrainer(root, caches[memoryBytes === 0 ? 1 : 2] as string, memoryBytes);
    await source.fill(all);
    assert.deepEqual([samplesComputed(counts), counts.verified], [0, 4]);
    assert.ok(
      all.every((ref) => store.folders[0]?.has(level, ref)),
      'they are on its own disk now',
    );
    await source.prepare(all);
    assert.deepEqual(
      [...source.rows(all, 12).features].filter((_, i) => i % 16 === 0),
      all.map(({ index }) => index + 10),
    );
  }
});

test('verification prefers samples that were already read, and adds others if needed', async (context) => {
  const [root, ...caches] = (await Promise.all([1, 2, 3, 4].map(() => temporaryFolder(context)))) as [
    string,
    ...string[],
  ];
  await aTrainer(root, caches[0] as string).source.fill(refs(...Array(12).keys()));
  for (const [i, [readBefore, verified]] of [
    [refs(9, 2, 11, 7, 5), [9, 2, 11, 7]],
    [refs(1, 20), [1, 0, 3, 4]],
  ].entries()) {
    const { source, counts, loaded } = aTrainer(root, caches[i + 1] as string, 1e6, readBefore as SampleRef[]);
    await source.fill(refs(0, 1, 3, 4, 6));
    assert.deepEqual([loaded, samplesComputed(counts)], [verified, 0]);
  }
});

test('rows in a local cache are shared without being recomputed', async (context) => {
  const [root, cache, other] = await Promise.all([1, 2, 3].map(() => temporaryFolder(context)));
  const all = refs(0, 1, 2, 3, 4, 5, 6, 7);
  await aTrainer(await temporaryFolder(context), cache as string).source.fill(all);
  const second = aTrainer(root as string, cache as string);
  await second.source.fill(all);
  assert.equal(samplesComputed(second.counts), 0);
  const third = aTrainer(root as string, other as string);
  await third.source.fill(all);
  assert.deepEqual([samplesComputed(third.counts), third.counts.verified], [0, 4]);
});

test('rows computed for other trainers are written only to the shared cache', async (context) => {
  const { source, store } = aTrainer(await temporaryFolder(context), await temporaryFolder(context));
  await source.share(refs(0));
  const held = store.folders.map((folder) => folder.has(level, refs(0)[0] as SampleRef));
  assert.deepEqual([store.memoryBytes, held], [0, [false, true]]);
});
