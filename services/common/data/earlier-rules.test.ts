import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { earlierRules, isReadBy } from './earlier-rules.ts';

test('every earlier version of the dataset reader is documented in earlier-rules.ts', () => {
  const source = readFileSync(new URL('earlier-rules.ts', import.meta.url), 'utf8');
  const versions = Array.from(source.matchAll(/^ \* \| (\d+) /gm), ([, version]) => Number(version));
  assert.deepEqual([...new Set(versions)], earlierRules);
});

test('legacy dataset-reading rules apply only to runs that recorded an old enough rules version', () => {
  assert.deepEqual(
    [isReadBy(2, 1), isReadBy(2, 2), isReadBy(2, 3), isReadBy(3, undefined)],
    [true, true, false, false],
  );
});
