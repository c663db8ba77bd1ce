import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sweepFields } from './sweep-fields.ts';

test('the sweep file reference describes each field, and shows defaults and required fields', () => {
  const rows = sweepFields();
  assert.deepEqual(
    rows.filter(([, preset]) => preset !== '').map((row) => row.slice(0, 2)),
    [
      ['`job`', '**required**'],
      ['`parameters`', '**required**'],
      ['`failuresMax`', '`3`'],
      ['`seed`', '`1`'],
      ['`suspend`', '`false`'],
    ],
  );
  for (const [name, , meaning = ''] of rows) assert.match(meaning, /\w.*\.$/, name);
});
