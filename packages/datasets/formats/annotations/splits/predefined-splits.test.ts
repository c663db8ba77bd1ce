import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { haveSplits, predefinedSplitWarnings } from './predefined-splits.ts';

const cases: readonly (readonly [sets: readonly (SplitName | undefined)[], warned: RegExp])[] = [
  [[undefined, undefined], /^$/],
  [['train', 'train'], /^$/],
  [['train', 'test'], /^$/],
  [['train', undefined], /split train .*outside it.*split again$/],
  [['train', 'test', undefined], /splits train and test .*outside them/],
  [['validation', 'test'], /splits validation and test .*no training/],
];

for (const [sets, warned] of cases) {
  test(`${warned.source === '^$' ? 'no' : 'a'} warning is given for images with the predefined splits [${sets.map((set) => set ?? 'none').join(', ')}]`, () => {
    assert.match(predefinedSplitWarnings(sets.map((set) => ({ set }))).join(), warned);
  });
}

test('predefined splits are used only if every image belongs to one of them', () => {
  const kept = cases.map(([sets]) => sets).filter((sets) => haveSplits(sets.map((set) => ({ set }))));
  assert.deepEqual(kept, [['train', 'test']]);
});
