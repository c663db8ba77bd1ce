import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdir, rename } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { newBoardBuffer, progressBoard } from '../comms/progress-board.ts';
import { blocksToFill } from './blocks-to-fill.ts';
import { diskRows } from './disk/disk-rows.ts';
import { rowClaims } from './disk/row-claims.ts';
import { noFeatureCounts, samplesComputed } from './feature-counts.ts';
import { featureSource } from './feature-source.ts';
import { featureStore } from './feature-store.ts';
import type { Level, SampleRef } from './level.ts';
import { memoryRows } from './memory-rows.ts';
import { aMachine, early, indicesIn } from './testing/two-boundaries.ts';

const blockSize = 4;
const level: Level = { key: 'a'.repeat(64), name: 'byte', rowBytes: 4 };
const first = (count: number): SampleRef[] =>
  Array.from({ length: count }, (_, index) => ({ set: 'train', index, view: 0 }));
const keyOf = ({ index }: SampleRef): string => String(index).padStart(32, '0');
const claimsIn = async (root: string): Promise<string[]> =>
  (await readdir(path.join(root, level.key))).filter((name) => name.endsWith('.claim'));

/** A trainer's features of one-byte samples: the byte, to which its engine adds `drift`. */
function aTrainer(root: string, { drift = 0, betweenBlocks = (): void => {} } = {}) {
  const counts = noFeatureCounts();
  const clock = { milliseconds: 5000 };
  const log = { warn: () => {}, info: () => {} };
  const opening = { root, keyOf, counts, log, now: () => new Date(clock.milliseconds) };
  const claims = rowClaims(opening);
  const store = featureStore(memoryRows(1e6), diskRows({ ...opening, budgetBytes: 1e6 }), null, claims);
  store.retain([level]);
  const board = progressBoard(newBoardBuffer());
  const source = featureSource({
    level,
    store,
    counts,
    board,
    blockSize,
    boundaryFloats: 1,
    inputLevel: null,
    routes: [{ from: null, passes: [], start: (input) => () => [Float32Array.from(input, (byte) => byte + drift)] }],
    async loadBlock(refs) {
      // Stored rows are only used where computing them takes longer than reading them.
      const started = performance.now();
      while (performance.now() - started < 20) await turn();
      const input = Uint8Array.from({ length: blockSize }, (_, row) => refs[row]?.index ?? 0);
      return { input, present: refs.map(() => true) };
    },
    checkCanceled: async () => betweenBlocks(),
  });
  const features = async (refs: readonly SampleRef[]): Promise<number[]> => {
    await source.prepare(refs);
    return [...source.rows(refs, refs.length).features];
  };
  return { source, counts, claims, clock, board, features };
}

test('a trainer with all shards and one that prepares for half of them compute each row once', async (context) => {
  const root = await temporaryFolder(context);
  const [survivor, added] = [aTrainer(root), aTrainer(root)];
  const all = first(64);
  const half = all.filter(({ index }) => index % 2 === 1);
  await Promise.all([survivor.source.fill(all), turn().then(() => added.source.fill(half))]);
  assert.deepEqual(await survivor.features(all), [...all.keys()]);
  assert.deepEqual(
    await added.features(half),
    half.map(({ index }) => index),
  );
  const computed = [survivor, added].map(({ counts }) => samplesComputed(counts));
  assert.equal(Number(computed[0]) + Number(computed[1]), all.length, computed.join(' + '));
  assert.ok(Math.min(...computed) >= 2 * blockSize, 'both have worked');
  for (const { board } of [survivor, added]) assert.equal(board.get('done'), board.get('total'));
  assert.deepEqual(await claimsIn(root), []);
});

test('rows cached concurrently by an engine with different results are not used', async (context) => {
  const root = await temporaryFolder(context);
  const [one, other] = [aTrainer(root), aTrainer(root, { drift: 0.5 })];
  const all = first(32);
  await Promise.all([one.source.fill(all), other.source.fill([...all].reverse())]);
  assert.equal(samplesComputed(one.counts), all.length);
  assert.deepEqual(await one.features(all), [...all.keys()]);
});

test('rows that a hanging process has claimed come last, when its claim has run out', async (context) => {
  const root = await temporaryFolder(context);
  aTrainer(root).claims.claim(level, first(4), 3);
  const computedBySecond: number[] = [];
  const trainer = aTrainer(root, {
    betweenBlocks() {
      computedBySecond.push(samplesComputed(trainer.counts));
      trainer.clock.milliseconds += 1000;
    },
  });
  await trainer.source.fill(first(8));
  assert.deepEqual(computedBySecond, [4, 4, 4, 8]);
});

test('the claim of a process that has ended does not count, and is removed', async (context) => {
  const root = await temporaryFolder(context);
  aTrainer(root).claims.claim(level, first(4), 30);
  const [name = ''] = await claimsIn(root);
  const ofEnded = name.replace(/^\d+/, String(spawnSync('true').pid));
  await rename(path.join(root, level.key, name), path.join(root, level.key, ofEnded));
  const { source, counts } = aTrainer(root, { betweenBlocks: () => assert.equal(samplesComputed(counts), 4) });
  await source.fill(first(4));
  assert.deepEqual(await claimsIn(root), []);
});

test('a fill that is superseded gives up its claim', async (context) => {
  const root = await temporaryFolder(context);
  const { source } = aTrainer(root, { betweenBlocks: () => assert.fail('superseded') });
  await assert.rejects(source.fill(first(16)), /superseded/);
  assert.deepEqual(await claimsIn(root), []);
});

// A claim holds for 30 s at first, and then four times as long as the last block took, but for 5 s at least.
for (const [what, demanded, expected] of [
  ['is claimed with the next one', first(10), ['0,1,2,3,4,5,6,7 for 30 s', '4,5,6,7,8,9 for 8 s', '8,9 for 5 s']],
  ['that has no room on disk is not claimed', [], []],
] as const) {
  test(`a block ${what}`, async (context) => {
    const { aTrainer: aTimedTrainer, clock } = await aMachine(context);
    const { atEarly, store, claims } = aTimedTrainer();
    const claimed: string[] = [];
    claims.claim = (_, refs, seconds) => refs.length > 0 && claimed.push(`${indicesIn(refs)} for ${seconds} s`);
    store.reserveLevels([{ level: early, refs: demanded }]);
    const milliseconds = [2000, 1000];
    for await (const _ of blocksToFill({ level: early, refs: first(10), spare: [] }, atEarly.options)) {
      clock.milliseconds += milliseconds.shift() ?? 0;
    }
    assert.deepEqual(claimed, expected);
  });
}
