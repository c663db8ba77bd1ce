import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quoteAround } from './quote-around.ts';

test('an excerpt around a match has whole words on both sides, on one line', () => {
  const text = 'one two\nthree FOUR  five six seven';
  const start = text.indexOf('FOUR');
  assert.deepEqual(quoteAround(text, start, start + 4, 9), { before: '… three ', found: 'FOUR', after: ' five …' });
  assert.deepEqual(quoteAround(text, start, start + 4, 99), {
    before: 'one two three ',
    found: 'FOUR',
    after: ' five six seven',
  });
});

test('an excerpt that fits exactly has no ellipsis and no surrounding whitespace', () => {
  assert.deepEqual(quoteAround('\none two six\n', 5, 8, 5), { before: 'one ', found: 'two', after: ' six' });
});
