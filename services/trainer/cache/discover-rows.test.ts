import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplesComputed } from './feature-counts.ts';
import { aMachine, early, positionOf, refs } from './testing/two-boundaries.ts';

const all = [0, 1, 2, 3, 4, 5, 6, 7];
const earlyRows = all.map((index) => 2 * (index + 10));

for (const same of [{ writer: 'this' }, { check: 'job' }]) {
  test(`cached features are reused without verification if their "${Object.keys(same)}" ID matches this trainer's`, async (context) => {
    const { aTrainer } = await aMachine(context);
    await aTrainer(same).atEarly.fill(...all);
    const { atEarly, loaded } = aTrainer(same);
    assert.deepEqual([await atEarly.epoch(...all), loaded], [earlyRows, []]);
  });
}

test("a trainer trusts another process's cached features at all layers after reproducing one batch", async (context) => {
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
    counts.choices.map(({ level, reads }) => [level, reads]),
    [
      ['late', true],
      ['early', true],
    ],
  );
});

test("a trainer computes its own features if another process's cached features are not bitwise identical", async (context) => {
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

test('cache verification discards only the features of the process whose values differ', async (context) => {
  const { aTrainer } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1, 2, 3);
  await aTrainer({ drift: () => 1 }).atEarly.fill(4, 5, 6, 7);
  const { atEarly, loaded } = aTrainer();
  assert.deepEqual([await atEarly.epoch(...all), loaded.slice(1)], [earlyRows, ['4,5,6,7']]);
});

for (const error of [0, 1]) {
  test(`an earlier layer's cached features are reused only if bitwise reproducible (injected error: ${error})`, async (context) => {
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

test('cache verification prefers to recompute samples that need no download', async (context) => {
  const { aTrainer } = await aMachine(context);
  const onGpu = { positionOf, drift: (position: number) => position };
  await aTrainer(onGpu).atEarly.fill(...all);
  const { atEarly, loaded } = aTrainer({ ...onGpu, readBefore: refs(7, 5) });
  await atEarly.fill(...all);
  assert.deepEqual(loaded, ['7,5,0,2']);
});

test('cached features are not considered verified if the checked entries are corrupt or their samples unreadable', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  await aTrainer().atEarly.fill(0, 1);
  await damage(early, 1);
  const { atEarly, counts } = aTrainer({ bad: 0 });
  assert.deepEqual([await atEarly.epoch(0, 1), counts.choices], [[null, 22], []]);
});
