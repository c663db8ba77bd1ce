import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { aMachine, early, late, refs } from '../testing/two-boundaries.ts';
import { levelDirectory } from './pack-folder.ts';

/** The claims of one trainer, and those of samples 0 to 3 that another one finds claimed. */
async function twoTrainers(context: TestContext) {
  const { aTrainer, root, clock } = await aMachine(context);
  const [{ claims }, other] = [aTrainer(), aTrainer()];
  const claimed = (level = early, seenBy = other.claims): number[] =>
    refs(0, 1, 2, 3)
      .filter(seenBy.ofOthers(level))
      .map(({ index }) => index);
  return { claims, claimed, root, clock };
}

test('a claim holds for other trainers, at its level, until another one takes its place', async (context) => {
  const { claims, claimed } = await twoTrainers(context);
  claims.claim(early, refs(0, 1, 2), 30);
  assert.deepEqual([claimed(), claimed(late), claimed(early, claims)], [[0, 1, 2], [], []]);
  claims.claim(early, refs(3), 30);
  assert.deepEqual(claimed(), [3]);
  claims.claim(early, [], 30);
  assert.deepEqual(claimed(), []);
});

test('a claim holds for ten minutes at most, and not at all where a clock that is ahead wrote it', async (context) => {
  const { claims, claimed, clock } = await twoTrainers(context);
  const start = clock.milliseconds;
  claims.claim(early, refs(0), 3600);
  const after = (milliseconds: number): number[] => {
    clock.milliseconds = start + milliseconds;
    return claimed();
  };
  assert.deepEqual([-1, 0, 599_999, 600_000].map(after), [[], [0], [0], []]);
});

test('a level that somebody prunes costs one claim', async (context) => {
  const { claims, claimed, root } = await twoTrainers(context);
  claims.claim(early, refs(0), 30);
  await rm(levelDirectory(root, early), { recursive: true });
  claims.claim(early, refs(1), 30);
  claims.claim(early, refs(2), 30);
  assert.deepEqual(claimed(), [2]);
});
