import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { haveSets, setWarnings } from './own-sets.ts';

const cases: readonly (readonly [sets: readonly (SplitName | undefined)[], warned: RegExp])[] = [
  [[undefined, undefined], /^$/],
  [['train', 'train'], /^$/],
  [['train', 'test'], /^$/],
  [['train', undefined], /^found the set train and pictures outside of it, so that all pictures are divided anew$/],
  [['train', 'test', undefined], /^found the sets train and test and pictures in none of them, /],
  [['validation', 'test'], /^found the sets validation and test and none for train, /],
];

for (const [sets, warned] of cases) {
  test(`pictures in ${sets.map((set) => set ?? 'none').join(', ')} are ${warned.source === '^$' ? 'not ' : ''}warned of`, () => {
    assert.match(setWarnings(sets.map((set) => ({ set }))).join(), warned);
  });
}

test('sets are kept where there are a training set and another, and no picture beside them', () => {
  const kept = cases.map(([sets]) => sets).filter((sets) => haveSets(sets.map((set) => ({ set }))));
  assert.deepEqual(kept, [['train', 'test']]);
});
