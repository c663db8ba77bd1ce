import assert from 'node:assert/strict';
import { test } from 'node:test';
import { columnKey, timeKey } from './column-names.ts';

test('column name matching ignores case, spaces, punctuation and unit suffixes such as "(s)"', () => {
  assert.deepEqual(['File Name', 'file_name', 'FILE-NAME'].map(columnKey), ['filename', 'filename', 'filename']);
  assert.deepEqual(['start (s)', 'start_seconds', 'End in sec', 'start'].map(timeKey), [
    'start',
    'start',
    'end',
    'start',
  ]);
});
