import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeClassName } from './reserved-classes.ts';

test('whitespace around reserved class names is ignored', () => {
  assert.deepEqual([' background ', ' __Ignore__ ', 'backgrounds'].map(normalizeClassName), [
    'background',
    null,
    'backgrounds',
  ]);
});
