import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocksToFill } from '../blocks-to-fill.ts';
import type { FeatureSourceOptions } from '../feature-options.ts';
import { aMachine, early, positionOf, refs } from '../testing/two-boundaries.ts';
import { choiceText } from './verify-rows.ts';

const read = { reads: true, otherBits: false, readSeconds: 0, computeSeconds: 2 };

test('one block verifies the rows of a boundary and of the boundaries before it', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atLate.fill(0, 1, 2, 3, 4, 5);
  const { atEarly, atLate, loaded, counts } = aTrainer();
  assert.deepEqual(await atLate.epoch(0, 1, 2, 3, 4, 5), [20.5, 22.5, 24.5, 26.5, 28.5, 30.5]);
  assert.deepEqual(await atEarly.epoch(4, 5), [28, 30]);
  assert.deepEqual(loaded, ['0,1,2,3']);
  assert.deepEqual(counts.choices, [
    { level: 'late', ...read },
    { level: 'early', ...read },
  ]);
});

for (const [bits, drift, choice, computed] of [
  ['the same', 0, read, { early: 4 }],
  ['other', 0.125, { ...read, reads: false, otherBits: true }, { pixels: 4 }],
] as const) {
  test(`an earlier boundary cached with ${bits} bits is verified through the features computed from it`, async (context) => {
    const { aTrainer } = await aMachine(context);
    await aTrainer({ drift: (location) => (location === 3 ? drift : 0) }).atEarly.fill(0, 1, 2, 3);
    const { atLate, counts } = aTrainer();
    assert.deepEqual(await atLate.epoch(0, 1, 2, 3), [20.5, 22.5, 24.5, 26.5]);
    assert.deepEqual(
      [counts.choices, Object.fromEntries(counts.computed)],
      [[{ level: 'early', ...choice }], computed],
    );
  });
}

test('rows on disk are ignored if reading is no faster than computing', async (context) => {
  const { aTrainer, clock } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1, 2, 3);
  const { atEarly, disk, counts } = aTrainer();
  const { read: readQuickly } = disk;
  disk.read = (level, wanted) => {
    clock.milliseconds += 8000;
    return readQuickly(level, wanted);
  };
  await atEarly.fill(0, 1, 2, 3);
  assert.deepEqual(counts.choices, [{ level: 'early', ...read, reads: false, readSeconds: 2 }]);
  assert.deepEqual([disk.isDisabled(early), counts.computed.get('pixels')], [true, 4]);
});

test('a corrupt row or a locally unreadable sample does not invalidate the other rows', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1, 2, 3);
  await damage(early, 1);
  const { atEarly, counts } = aTrainer({ bad: 1 });
  await atEarly.fill(0, 1, 2, 3);
  assert.deepEqual([counts.choices, counts.verified], [[{ level: 'early', ...read }], 3]);
});

test('rows of others are checked at their fixed positions', async (context) => {
  const { aTrainer } = await aMachine(context);
  const onGpu = { positionOf, drift: (position: number) => position / 16 };
  await aTrainer(onGpu).atEarly.fill(1, 2, 3, 6);
  const { atLate, loaded } = aTrainer(onGpu);
  assert.deepEqual(await atLate.epoch(6, 2, 1), [32.75, 24.75, 22.625]);
  assert.deepEqual(loaded, ['6,1']);
});

test('the same program skips verification of its own rows, including intermediate levels', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer({ writer: 'this' }).atLate.fill(0, 1);
  const { atEarly, atLate, loaded, counts } = aTrainer({ writer: 'this' });
  assert.deepEqual([await atLate.epoch(1), await atEarly.epoch(0), loaded], [[22.5], [20], []]);
  assert.deepEqual(counts.costs.get(early.key)?.fromInput, { seconds: 4, rows: 1 });
});

test('the log reports the decision with the milliseconds per sample', () => {
  const times = { otherBits: false, readSeconds: 0.0005, computeSeconds: 0.02 };
  assert.match(choiceText({ level: 'pixels', reads: true, ...times }), /^decoded .* disk: .*0\.500 ms.* 20\.000 ms$/);
  assert.match(choiceText({ level: 'early', reads: false, ...times }), /early .* computed: .*0\.500 ms.* 20\.000 ms$/);
});

/** The blocks of a fill that never has to wait, and the number of rows that the board expects after it. */
async function chosen(options: FeatureSourceOptions, wanted: number[], spare: number[] = []) {
  const toFill = { level: early, refs: refs(...wanted), spare: refs(...spare) };
  const checkCanceled = async (): Promise<void> => assert.fail('the fill waits for a claim');
  const blocks: string[] = [];
  options.board.enter('features', wanted.length);
  for await (const { block } of blocksToFill(toFill, { ...options, checkCanceled })) {
    blocks.push(block.map(({ index }) => index).join());
  }
  return { blocks, total: options.board.get('total') };
}

test('unused block positions go to samples that are neither cached nor claimed', async (context) => {
  const { aTrainer } = await aMachine(context);
  const [{ atEarly }, other] = [aTrainer(), aTrainer()];
  await atEarly.fill(20);
  await other.atEarly.fill(21);
  other.claims.claim(early, refs(22), 30);
  const found = await chosen(atEarly.options, [0, 20], [20, 21, 22, 23, 24, 25, 26]);
  assert.deepEqual(found, { blocks: ['0,23,24,25'], total: 4 });
});

for (const [what, wanted, expected] of [
  ['computed if they fit in the unused positions', [0, 1, 2, 3], { blocks: ['3,0,1,2'], total: 4 }],
  ['verified if they do not fit', [0, 1, 2, 3, 4], { blocks: ['3,4'], total: 2 }],
] as const) {
  test(`rows that another trainer stores during a fill are ${what}`, async (context) => {
    const { aTrainer } = await aMachine(context);
    const { atEarly } = aTrainer();
    await aTrainer().atEarly.fill(0, 1, 2);
    assert.deepEqual(await chosen(atEarly.options, [...wanted]), expected);
  });
}

test('a trainer that disabled a level on disk does not wait for claimed rows', async (context) => {
  const { aTrainer } = await aMachine(context);
  const { atEarly, disk } = aTrainer();
  disk.disable(early);
  aTrainer().claims.claim(early, refs(0), 30);
  assert.deepEqual(await chosen(atEarly.options, [0, 1]), { blocks: ['0,1'], total: 2 });
});

test('mismatching rows that appear during a fill are recomputed block by block', async (context) => {
  const { aTrainer } = await aMachine(context);
  const { atEarly } = aTrainer();
  const all = [0, 1, 2, 3, 4, 5];
  await aTrainer({ drift: () => 0.125 }).atEarly.fill(...all);
  assert.deepEqual(await chosen(atEarly.options, all), { blocks: ['0,1,2,3', '4,5'], total: 6 });
});

test('the store never returns an unverified row', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0);
  assert.deepEqual(await aTrainer().store.read(early, refs(0)), [undefined]);
});

test('rows cached by others since the last fill are found at all levels, and each decision is reported', async (context) => {
  const { aTrainer } = await aMachine(context);
  const told: string[] = [];
  const { atLate, loaded } = aTrainer({ onChoice: ({ level }) => told.push(level) });
  await atLate.fill(9);
  await aTrainer().atLate.fill(0, 1, 2, 3, 4);
  await atLate.fill(9, 0, 1, 2, 3, 4);
  assert.deepEqual({ told, loaded }, { told: ['late', 'early'], loaded: ['9', '0,1,2,3'] });
});

test('an intermediate boundary is not verified with a block that it has only in part', async (context) => {
  const { aTrainer } = await aMachine(context);
  const other = aTrainer();
  await other.atEarly.fill(0, 1);
  other.disk.disable(early);
  await other.atLate.fill(0, 1, 2, 3);
  const { atLate, counts } = aTrainer();
  await atLate.fill(0, 1, 2, 3);
  assert.deepEqual(counts.choices, [{ level: 'late', ...read }]);
});

test('a mismatch is detected at any position in a block, even after a bad sample', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer({ drift: (location) => (location === 3 ? 0.125 : 0) }).atEarly.fill(0, 1, 2, 3);
  assert.deepEqual(await aTrainer({ bad: 0 }).atEarly.epoch(0, 1, 2, 3), [null, 22, 24, 26]);
});

test('nothing is verified unless a row from another process is needed', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1);
  const { atEarly, loaded } = aTrainer({ readBefore: refs(0) });
  await atEarly.fill(5);
  assert.deepEqual(loaded, ['5']);
});

test('verification records the compute time per row for later processes', async (context) => {
  const { aTrainer } = await aMachine(context);
  for (const writer of ['other', 'this']) await aTrainer({ writer }).atEarly.fill(0, 1);
  assert.deepEqual(aTrainer({ writer: 'this' }).counts.costs.get(early.key)?.fromInput, { seconds: 4, rows: 1 });
});
