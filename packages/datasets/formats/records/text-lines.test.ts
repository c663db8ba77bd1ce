import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linesOf } from './text-lines.ts';

test('the line reader skips blank lines but still counts them in line numbers', () => {
  assert.deepEqual(
    [...linesOf('a\n\n  \nb')],
    [
      { content: 'a', line: 1 },
      { content: 'b', line: 4 },
    ],
  );
  assert.deepEqual([...linesOf('a\n')], [{ content: 'a', line: 1 }]);
});
