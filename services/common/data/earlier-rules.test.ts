import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { earlierRules } from './earlier-rules.ts';

test('the table of differences covers every earlier rules version, newest first', () => {
  const source = readFileSync(new URL('earlier-rules.ts', import.meta.url), 'utf8');
  const versions = Array.from(source.matchAll(/^ \* \| (\d+) /gm), ([, version]) => Number(version));
  assert.deepEqual([...new Set(versions)], earlierRules);
});
