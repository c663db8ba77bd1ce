import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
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

test('a claim applies to other trainers at its level until it is replaced', async (context) => {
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

test('claims and packs are named by their process, and looking for claims removes no other file', async (context) => {
  const { aTrainer, root } = await aMachine(context);
  const { atEarly, claims } = aTrainer();
  const folder = levelDirectory(root, early);
  await atEarly.fill(0);
  claims.claim(early, refs(1), 30);
  // No process has so high a number.
  await writeFiles(folder, { '2147483647-ended.pack': '' });
  claims.ofOthers(early);
  const names = (await readdir(folder)).map((name) => name.replace(new RegExp(`^${process.pid}-[0-9a-f]{16}`), 'own'));
  assert.deepEqual(names.sort(), ['2147483647-ended.pack', 'level.json', 'own.claim', 'own.pack']);
  const about = JSON.parse(await readFile(path.join(folder, 'level.json'), 'utf8'));
  assert.deepEqual(about, { version: 1, name: 'early', rowBytes: 4 });
});
