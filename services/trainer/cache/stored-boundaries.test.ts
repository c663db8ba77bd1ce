import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreFit } from './store-fit.ts';
import { aMachine, early, inFours, refs } from './testing/two-boundaries.ts';

test('a row is computed from the deepest boundary that is held, and a pass keeps what it comes by', async (context) => {
  const { atEarly, atLate, loaded, counts } = (await aMachine(context)).aTrainer({ bad: 1 });
  await atEarly.fill(0, 1, 2);
  assert.deepEqual(await atLate.epoch(5, 0, 1, 4, 2, 3), [30.5, 20.5, null, 28.5, 24.5, 26.5]);
  assert.deepEqual(await atEarly.epoch(3, 4, 5), [26, 28, 30]);
  assert.deepEqual(loaded, ['0,1,2', '5,4,3']);
  assert.deepEqual(Object.fromEntries(counts.computed), { pixels: 5, early: 2 });
});

test('a sample whose earlier boundary is held is not decoded ahead', async (context) => {
  const { atEarly, atLate, loaded } = (await aMachine(context)).aTrainer();
  await atEarly.fill(0, 1);
  await atLate.source.prepare(refs(5), refs(0, 6, 1));
  assert.deepEqual(loaded, ['0,1', '5', '6']);
});

test('a damaged row is computed again, and counts as a miss', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, loaded, counts } = aTrainer({ memoryBytes: 0 });
  await atEarly.fill(0, 1, 2);
  await damage(early, 2);
  assert.deepEqual(await atEarly.epoch(0, 1, 2), [20, 22, 24]);
  assert.deepEqual(loaded, ['0,1,2', '1']);
  assert.deepEqual([counts.memoryHits, counts.diskHits, counts.misses, counts.corrupt], [0, 2, 1, 1]);
});

test('a sample whose earlier boundary is damaged is decoded again, and its neighbours are not', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, atLate, loaded, counts } = aTrainer({ memoryBytes: 0 });
  await atEarly.fill(0, 1, 2);
  await damage(early, 2);
  await atLate.fill(0, 1, 2);
  assert.deepEqual(loaded, ['0,1,2', '1']);
  assert.deepEqual(await atLate.epoch(0, 1, 2), [20.5, 22.5, 24.5]);
  assert.deepEqual(Object.fromEntries(counts.computed), { pixels: 4, early: 2 });
});

test('companions keep their places in a block where the earlier boundary of one is damaged', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, atLate, loaded } = aTrainer({ memoryBytes: 0, companions: inFours, drift: (place) => place / 16 });
  const all = [0, 1, 2, 3, 4, 5, 6, 7];
  await atEarly.fill(...all);
  await damage(early, 4);
  assert.deepEqual(await atLate.epoch(...all), [20.5, 22.625, 24.75, 26.875, 28.5, 30.625, 32.75, 34.875]);
  assert.deepEqual(loaded, ['0,1,2,3', '4,5,6,7', '4,5,6,7']);
});

test('a stage that begins at the samples decodes them once, block by block, and shows how far it is', async (context) => {
  const { atPixels, loaded, board, counts } = (await aMachine(context)).aTrainer({ bad: 4 });
  await atPixels.fill(0, 1, 2, 3, 4, 5);
  assert.deepEqual([board.get('done'), board.get('total'), board.get('waitedSeconds')], [6, 6, 16]);
  assert.deepEqual(await atPixels.epoch(5, 4, 0), [15, null, 10]);
  assert.deepEqual(loaded, ['0,1,2,3', '4,5']);
  assert.deepEqual([counts.decoded, counts.inputHits, counts.misses, counts.computed.size], [6, 3, 0, 0]);
});

test('samples that do not fit are said to be pixels, and are decoded into their places', async (context) => {
  const said: StoreFit[] = [];
  const small = { memoryBytes: 2, diskBytes: 0, onFull: (fit: StoreFit) => said.push(fit) };
  const { atPixels, loaded } = (await aMachine(context)).aTrainer(small);
  await atPixels.fill(0, 1, 2);
  assert.deepEqual(await atPixels.epoch(3, 1, 2, 0), [13, 11, 12, 10]);
  assert.deepEqual(loaded, ['0,1', '3,2']);
  assert.deepEqual(said, [{ what: 'pixels', held: 2, wanted: 3, heldBytes: 2, wantedBytes: 3, disk: 'none' }]);
});
