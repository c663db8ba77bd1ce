import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplesComputed } from './feature-counts.ts';
import { aMachine, early, positionOf, refs } from './testing/two-boundaries.ts';

const all = [0, 1, 2, 3, 4, 5, 6, 7];
const earlyRows = all.map((index) => 2 * (index + 10));

for (const same of [{ writer: 'this' }, { check: 'job' }]) {
  test(`a trainer skips verifying cached features that are tagged with the same ${Object.keys(same)} ID as the trainer`, async (context) => {
    const { aTrainer } = await aMachine(context);
    await aTrainer(same).atEarly.fill(...all);
    const { atEarly, loaded } = aTrainer(same);
    assert.deepEqual([await atEarly.epoch(...all), loaded], [earlyRows, []]);
  });
}

test("a trainer reuses another process's cached features after recomputing one batch as a check", async (context) => {
  const { aTrainer, clock } = await aMachine(context);
  await aTrainer().atLate.fill(...all);
  const { atLate, atEarly, disk, loaded, counts } = aTrainer();
  const { read } = disk.store;
  disk.store.read = (...given) => {
    clock.milliseconds += 60_000;
    return read(...given);
  };
  await atLate.fill(...all);
  assert.deepEqual([await atEarly.epoch(...all), loaded, counts.verified], [earlyRows, ['0,1,2,3'], 4]);
  assert.deepEqual(
    counts.choices.map(({ level, otherBits }) => [level, !otherBits]),
    [
      ['late', true],
      ['early', true],
    ],
  );
});

test("a trainer does not reuse another process's cached features if they differ from its own results", async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(...all);
  for (const [error, computed] of [
    [1, 8],
    [1, 0],
    [0, 0],
  ] as const) {
    const { atEarly, counts } = aTrainer({ drift: () => error });
    assert.deepEqual(
      [await atEarly.epoch(...all), samplesComputed(counts)],
      [earlyRows.map((row) => row + error), computed],
    );
    assert.ok(counts.choices.some(({ otherBits }) => otherBits));
  }
});

test('a trainer recomputes only those cached features that came from a process with different numerical results', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1, 2, 3);
  await aTrainer({ drift: () => 1 }).atEarly.fill(4, 5, 6, 7);
  const { atEarly, loaded } = aTrainer();
  assert.deepEqual([await atEarly.epoch(...all), loaded.slice(1)], [earlyRows, ['4,5,6,7']]);
});

for (const error of [0, 1]) {
  test(`a trainer builds on a cached layer output only if that output is correct (injected error: ${error})`, async (context) => {
    const { aTrainer } = await aMachine(context);
    await aTrainer({ drift: () => error }).atEarly.fill(...all);
    const { atLateOnly, counts } = aTrainer();
    assert.deepEqual(
      await atLateOnly.epoch(...all),
      earlyRows.map((row) => row + 0.5),
    );
    assert.deepEqual([...counts.computed], [[error ? 'pixels' : 'early', 8]]);
  });
}

test('to spot-check cached features, a trainer prefers to recompute samples that it has already downloaded', async (context) => {
  const { aTrainer } = await aMachine(context);
  const onGpu = { positionOf, drift: (position: number) => position };
  await aTrainer(onGpu).atEarly.fill(...all);
  const { atEarly, loaded } = aTrainer({ ...onGpu, readBefore: refs(7, 5) });
  await atEarly.fill(...all);
  assert.deepEqual(loaded, ['7,5,0,2']);
});

test('a check of cached features is inconclusive if no sample can be both read and compared', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1);
  await damage(early, 1);
  const { atEarly, counts } = aTrainer({ bad: 0 });
  assert.deepEqual([await atEarly.epoch(0, 1), counts.choices], [[null, 22], []]);
});
