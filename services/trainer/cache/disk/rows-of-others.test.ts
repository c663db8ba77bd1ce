import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocksToFill } from '../blocks-to-fill.ts';
import type { FeatureSourceOptions } from '../feature-options.ts';
import { aMachine, early, positionOf, refs } from '../testing/two-boundaries.ts';
import { choiceText } from './proof.ts';

const read = { reads: true, otherBits: false, readSeconds: 0, computeSeconds: 2 };

test('one block proves the rows of a boundary, and of those on the way to it', async (context) => {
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
  test(`an earlier boundary that an engine with ${bits} bits has stored is proved by what follows from it`, async (context) => {
    const { aTrainer } = await aMachine(context);
    await aTrainer({ drift: (place) => (place === 3 ? drift : 0) }).atEarly.fill(0, 1, 2, 3);
    const { atLate, counts } = aTrainer();
    assert.deepEqual(await atLate.epoch(0, 1, 2, 3), [20.5, 22.5, 24.5, 26.5]);
    assert.deepEqual(
      [counts.choices, Object.fromEntries(counts.computed)],
      [[{ level: 'early', ...choice }], computed],
    );
  });
}

test('rows that are read no faster than they are computed are left on disk', async (context) => {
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
  assert.deepEqual([disk.isLeft(early), counts.computed.get('pixels')], [true, 4]);
});

test('a damaged row, and a sample that is bad here, say nothing against the other rows', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1, 2, 3);
  await damage(early, 1);
  const { atEarly, counts } = aTrainer({ bad: 1 });
  await atEarly.fill(0, 1, 2, 3);
  assert.deepEqual([counts.choices, counts.proved], [[{ level: 'early', ...read }], 3]);
});

test('rows of others are checked at their fixed positions', async (context) => {
  const { aTrainer } = await aMachine(context);
  const onGpu = { positionOf, drift: (position: number) => position / 16 };
  await aTrainer(onGpu).atEarly.fill(1, 2, 3, 6);
  const { atLate, loaded } = aTrainer(onGpu);
  assert.deepEqual(await atLate.epoch(6, 2, 1), [32.75, 24.75, 22.625]);
  assert.deepEqual(loaded, ['6,1']);
});

test('the same program needs no proof of its rows, nor of those that it has passed', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer({ writer: 'this' }).atLate.fill(0, 1);
  const { atEarly, atLate, loaded, counts } = aTrainer({ writer: 'this' });
  assert.deepEqual([await atLate.epoch(1), await atEarly.epoch(0), loaded], [[22.5], [20], []]);
  assert.deepEqual(counts.costs.get(early.key)?.fromInput, { seconds: 4, rows: 1 });
});

test('the log says what was chosen, with the milliseconds of a sample', () => {
  const times = { otherBits: false, readSeconds: 0.0005, computeSeconds: 0.02 };
  const took = 'reading takes 0.500 ms a sample, computing 20.000 ms';
  assert.equal(choiceText({ level: 'pixels', reads: true, ...times }), `decoded samples are read from disk: ${took}`);
  assert.equal(choiceText({ level: 'early', reads: false, ...times }), `features at early are computed: ${took}`);
});

/** The blocks of a fill that never has to wait, and the number of rows that the board expects after it. */
async function chosen(options: FeatureSourceOptions, wanted: number[], spare: number[] = []) {
  const toFill = { level: early, refs: refs(...wanted), spare: refs(...spare) };
  const checkpoint = async (): Promise<void> => assert.fail('the fill waits for a claim');
  const blocks: string[] = [];
  options.board.enter('features', wanted.length);
  for await (const { block } of blocksToFill(toFill, { ...options, checkpoint })) {
    blocks.push(block.map(({ index }) => index).join());
  }
  return { blocks, total: options.board.get('total') };
}

test('free places of a block go to samples that nobody holds, has stored or is computing', async (context) => {
  const { aTrainer } = await aMachine(context);
  const [{ atEarly }, other] = [aTrainer(), aTrainer()];
  await atEarly.fill(20);
  await other.atEarly.fill(21);
  other.claims.claim(early, refs(22), 30);
  const found = await chosen(atEarly.options, [0, 20], [20, 21, 22, 23, 24, 25, 26]);
  assert.deepEqual(found, { blocks: ['0,23,24,25'], total: 4 });
});

for (const [what, wanted, expected] of [
  ['computed where they fit into the free places', [0, 1, 2, 3], { blocks: ['3,0,1,2'], total: 4 }],
  ['proved where they do not fit', [0, 1, 2, 3, 4], { blocks: ['3,4'], total: 2 }],
] as const) {
  test(`rows that another trainer stores during a fill are ${what}`, async (context) => {
    const { aTrainer } = await aMachine(context);
    const { atEarly } = aTrainer();
    await aTrainer().atEarly.fill(0, 1, 2);
    assert.deepEqual(await chosen(atEarly.options, [...wanted]), expected);
  });
}

test('a trainer that has left a level on disk does not wait for rows that others claim', async (context) => {
  const { aTrainer } = await aMachine(context);
  const { atEarly, disk } = aTrainer();
  disk.leave(early);
  aTrainer().claims.claim(early, refs(0), 30);
  assert.deepEqual(await chosen(atEarly.options, [0, 1]), { blocks: ['0,1'], total: 2 });
});

test('rows with other bits that are stored during a fill are computed after all, block by block', async (context) => {
  const { aTrainer } = await aMachine(context);
  const { atEarly } = aTrainer();
  const all = [0, 1, 2, 3, 4, 5];
  await aTrainer({ drift: () => 0.125 }).atEarly.fill(...all);
  assert.deepEqual(await chosen(atEarly.options, all), { blocks: ['0,1,2,3', '4,5'], total: 6 });
});

test('the store gives out no row that is not proved', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0);
  assert.deepEqual(await aTrainer().store.read(early, refs(0)), [undefined]);
});

test('what others have stored since the last fill is found, on the way too, and each choice is told', async (context) => {
  const { aTrainer } = await aMachine(context);
  const told: string[] = [];
  const { atLate, loaded } = aTrainer({ onChoice: ({ level }) => told.push(level) });
  await atLate.fill(9);
  await aTrainer().atLate.fill(0, 1, 2, 3, 4);
  await atLate.fill(9, 0, 1, 2, 3, 4);
  assert.deepEqual({ told, loaded }, { told: ['late', 'early'], loaded: ['9', '0,1,2,3'] });
});

test('a boundary on the way is not proved by a block of which it lacks rows', async (context) => {
  const { aTrainer } = await aMachine(context);
  const other = aTrainer();
  await other.atEarly.fill(0, 1);
  other.disk.leave(early);
  await other.atLate.fill(0, 1, 2, 3);
  const { atLate, counts } = aTrainer();
  await atLate.fill(0, 1, 2, 3);
  assert.deepEqual(counts.choices, [{ level: 'late', ...read }]);
});

test('other bits are found in any place of a block, also behind a bad sample', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer({ drift: (place) => (place === 3 ? 0.125 : 0) }).atEarly.fill(0, 1, 2, 3);
  assert.deepEqual(await aTrainer({ bad: 0 }).atEarly.epoch(0, 1, 2, 3), [null, 22, 24, 26]);
});

test('nothing is proved while no row of another process is wanted', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1);
  const { atEarly, loaded } = aTrainer({ readBefore: refs(0) });
  await atEarly.fill(5);
  assert.deepEqual(loaded, ['5']);
});

test('a proof tells the next process of its program what a row takes', async (context) => {
  const { aTrainer } = await aMachine(context);
  for (const writer of ['other', 'this']) await aTrainer({ writer }).atEarly.fill(0, 1);
  assert.deepEqual(aTrainer({ writer: 'this' }).counts.costs.get(early.key)?.fromInput, { seconds: 4, rows: 1 });
});
