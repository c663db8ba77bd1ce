import assert from 'node:assert/strict';
import { test } from 'node:test';
import { verdict } from './probe-trial.ts';

async function decide(score: number, usualScore: number) {
  let isScored = false;
  const scoreUsual = async () => {
    isScored = true;
    return usualScore;
  };
  const { isBetter } = await verdict({
    other: { model: 'b', score },
    chance: 0.5,
    usual: { model: 'a', score: scoreUsual },
  });
  return { isBetter, isScored };
}

test('the alternative backbone must beat the default by more than five percentage points', async () => {
  assert.deepEqual(await decide(0.9, 0.8), { isBetter: true, isScored: true });
  assert.deepEqual(await decide(0.84, 0.8), { isBetter: false, isScored: true });
});

test('the default backbone is not evaluated if the alternative scores 100% or near chance level', async () => {
  assert.deepEqual(await decide(1, 1), { isBetter: true, isScored: false });
  assert.deepEqual(await decide(0.53, 0.3), { isBetter: false, isScored: false });
});
