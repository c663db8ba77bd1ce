import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { earlierRules, isReadBy } from './earlier-rules.ts';

test('the changelog comment of the dataset reader has an entry for each legacy version it supports', () => {
  const source = readFileSync(new URL('earlier-rules.ts', import.meta.url), 'utf8');
  const versions = Array.from(source.matchAll(/^ \* \| (\d+) /gm), ([, version]) => Number(version));
  assert.deepEqual([...new Set(versions)], earlierRules);
});

test('a change to how datasets are read does not apply to runs that were started before the change', () => {
  assert.deepEqual(
    [isReadBy(2, 1), isReadBy(2, 2), isReadBy(2, 3), isReadBy(3, undefined)],
    [true, true, false, false],
  );
});
