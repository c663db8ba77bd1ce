import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatenatingChunker, documentEnds, promptOf } from './concatenate-texts.ts';
import { documentSeparators } from './end-of-text.ts';

test('concatenated documents end with the EOS token, even if the tokenizer config does not name it', () => {
  const unnamed = { id: 7, name: '</s>', isNamed: false };
  for (const [endToken, end, marks] of [
    [unnamed, 7, documentSeparators('</s>')],
    [undefined, undefined, null],
  ] as const) {
    const found = documentEnds(endToken);
    assert.deepEqual([found.end, found.marks], [end, marks]);
  }
  const keyOf = (id: number) => documentEnds({ ...unnamed, id }).key;
  assert.notDeepEqual(keyOf(7), keyOf(8));
});

test('a very long text is tokenized in parts, split at line breaks', () => {
  const text = `a\n${'b'.repeat(2 ** 20)}\nc\nd`;
  const reading = { read: () => text, encode: (part: string) => [part.length] };
  const rows = concatenatingChunker({ ...reading, tokens: 1, end: undefined, marks: null, areParts: false })(
    'a',
    new Uint8Array(),
  );
  assert.deepEqual(
    rows.map(({ bytes }) => Buffer.from(bytes).readInt32LE()),
    [2 + 2 ** 20, 4],
  );
});

test('a prompt for generating example text takes at most 32 tokens and at most half of a document', () => {
  const encode = (text: string): number[] => [...Buffer.from(text)];
  const decode = (ids: readonly number[]): string => String.fromCharCode(...ids);
  for (const [text, prompt] of [
    ['<|endoftext|>\nabcde<|endoftext|>fghijklm', 'abc'],
    ['x'.repeat(100), 'x'.repeat(32)],
  ] as const) {
    assert.equal(decode(promptOf(text, { tokens: 128, marks: documentSeparators(), encode, decode })), prompt);
  }
});
