import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChatSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { lossMaskMarkup } from './preview-page.ts';

/** Renders a sequence of digit tokens, with dashes for padding. `learned` is the loss mask. */
function shown(digits: string, learned: string, chat: ChatSettings = { end: 9, otherEnds: [8] }) {
  const row = new Uint8Array(Int32Array.from(digits, (sign) => (sign === '-' ? -1 : Number(sign))).buffer);
  const mask = { kind: 'mask', width: digits.length, height: 1, classes: Uint8Array.from(learned, Number) } as const;
  // The first token of a text loses its space, as in SentencePiece.
  const { seen, text } = lossMaskMarkup(row, mask, { chat, spell: (ids) => ids.join(' ') });
  return { seen: seen.text, text };
}

test('the data preview shows each conversation as a blockquote and highlights the tokens trained on', () => {
  assert.deepEqual(shown('1029-38-', '00110010'), {
    seen: '<blockquote>1 0<mark> 2 9</mark></blockquote><blockquote>3<mark> 8</mark></blockquote>',
    text: 'loss on 3 of 6 tokens',
  });
  assert.match(shown('19', '01').text, / 1 of 2 tokens/);
});

test("the data preview marks a reply as truncated if the sequence ends before the reply's EOS token", () => {
  const isCut = (...row: Parameters<typeof shown>) => shown(...row).seen.includes('truncated');
  assert.deepEqual([isCut('12', '01'), isCut('193', '010'), isCut('12', '01', { end: null })], [true, false, false]);
  assert.equal(isCut('1293', '0111'), false, 'a newline follows the end token');
});
