import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UnreadableSample } from './row-source.ts';
import { uncheckedSamples } from './unchecked-samples.ts';

const archived = { set: 'train', id: 'a.mp4', reason: 'archived', index: 3 } as const;
const corrupt = { set: 'train', id: 'b.mp4', reason: 'corrupt' } as const;

function afterCheck(hasCopies: boolean) {
  const reported: UnreadableSample[] = [];
  const unchecked = uncheckedSamples((bad) => reported.push(...bad), hasCopies);
  unchecked.onBad([archived, corrupt]);
  assert.equal(unchecked.samples.key, 'train/3');
  unchecked.endChecks();
  return { reported, unchecked };
}

test('without copies, a sample that the checks cannot download is reported at once', () => {
  assert.deepEqual(afterCheck(false).reported, [archived, corrupt]);
});

test('with copies, that sample is reported when training cannot read it either', () => {
  const { reported, unchecked } = afterCheck(true);
  assert.deepEqual(reported, [corrupt]);
  unchecked.onBad([archived]);
  assert.deepEqual(reported, [corrupt, archived]);
});
