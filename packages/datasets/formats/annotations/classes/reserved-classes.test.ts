import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeClassName } from './reserved-classes.ts';

test('the special class names background and __ignore__ are recognized despite surrounding whitespace', () => {
  assert.deepEqual([' background ', ' __Ignore__ ', 'backgrounds'].map(normalizeClassName), [
    'background',
    null,
    'backgrounds',
  ]);
});
