import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { streamableText } from './streamable-text.ts';

test('holds back an incomplete character and a partial stop sequence', () => {
  assert.deepEqual(streamableText('a\ufffd', []), { text: 'a', isAtStop: false });
  assert.deepEqual(streamableText('one EN', ['END']), { text: 'one ', isAtStop: false });
  assert.deepEqual(streamableText('one ENT', ['END']), { text: 'one ENT', isAtStop: false });
  assert.deepEqual(streamableText('one ND', ['END']), { text: 'one ND', isAtStop: false });
  assert.deepEqual(streamableText('one END. two', ['.', 'END']), { text: 'one ', isAtStop: true });
});

test('never retracts streamed text, and never streams a stop sequence', () => {
  const letters = (minLength: number, maxLength: number) =>
    fc.string({ unit: fc.constantFrom('a', 'b', 'c'), minLength, maxLength });
  fc.assert(
    fc.property(letters(0, 30), fc.array(letters(1, 4), { maxLength: 3 }), (written, stops) => {
      let shown = '';
      for (let end = 1; end <= written.length; end++) {
        const { text, isAtStop } = streamableText(written.slice(0, end), stops);
        assert.ok(text.startsWith(shown) && !stops.some((stop) => text.includes(stop)));
        if (isAtStop) return;
        shown = text;
      }
    }),
  );
});
