import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linesOf } from './text-lines.ts';

test('blank lines are skipped but count toward line numbers', () => {
  assert.deepEqual(
    [...linesOf('a\n\n  \nb')],
    [
      { content: 'a', line: 1 },
      { content: 'b', line: 4 },
    ],
  );
  assert.deepEqual([...linesOf('a\n')], [{ content: 'a', line: 1 }]);
});
