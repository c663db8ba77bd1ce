import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sweepFields } from './sweep-fields.ts';

test('the sweep file reference describes each field, and shows defaults and required fields', () => {
  const items = sweepFields();
  assert.deepEqual(
    items.flatMap((item) => /(?<=^- )`\w+` \(.*?\)/.exec(item)?.[0] ?? []),
    [
      '`job` (**required**)',
      '`parameters` (**required**)',
      '`failuresMax` (default `3`)',
      '`seed` (default `1`)',
      '`suspend` (default `false`)',
    ],
  );
  for (const item of items) assert.match(item, /: \w.*\.\n$/);
});
