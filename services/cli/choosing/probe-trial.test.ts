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

test('an alternative backbone is chosen only if its probe score beats the default by over five points', async () => {
  assert.deepEqual(await decide(0.9, 0.8), { isBetter: true, isScored: true });
  assert.deepEqual(await decide(0.84, 0.8), { isBetter: false, isScored: true });
});

test('backbone selection skips the default backbone if the alternative scores 100% or near chance level', async () => {
  assert.deepEqual(await decide(1, 1), { isBetter: true, isScored: false });
  assert.deepEqual(await decide(0.53, 0.3), { isBetter: false, isScored: false });
});
