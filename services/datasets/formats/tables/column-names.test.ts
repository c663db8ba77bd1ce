import assert from 'node:assert/strict';
import { test } from 'node:test';
import { columnKey, timeKey } from './column-names.ts';

test('column names ignore case, spaces, punctuation and time units', () => {
  assert.deepEqual(['File Name', 'file_name', 'FILE-NAME'].map(columnKey), ['filename', 'filename', 'filename']);
  assert.deepEqual(['start (s)', 'start_seconds', 'End in sec', 'start'].map(timeKey), [
    'start',
    'start',
    'end',
    'start',
  ]);
});
