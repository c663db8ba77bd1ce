import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnswer, unpackAnswer } from './packed-answer.ts';
import { PackedReader, pushVarint } from './varint.ts';

test('a varint stores seven bits per byte, least significant first', () => {
  const packed = (value: number): number[] => {
    const bytes: number[] = [];
    pushVarint(bytes, value);
    return bytes;
  };
  assert.deepEqual([0, 127, 128, 300].map(packed), [[0], [127], [128, 1], [172, 2]]);
  const large = [2 ** 31, 2 ** 40 + 5, Number.MAX_SAFE_INTEGER];
  const reader = new PackedReader(Uint8Array.from(large.flatMap(packed)));
  assert.deepEqual([reader.number(), reader.number(), reader.isAtEnd], [...large.slice(0, 2), false]);
  assert.deepEqual([reader.number(), reader.isAtEnd], [large[2], true]);
});

test('a question-answering label is unchanged after serialization and deserialization', () => {
  const window = {
    question: 'Wer?',
    text: 'Größe und Gewicht',
    start: 200,
    index: 3,
    count: 9,
    mayLack: true,
    words: [
      { start: 0, end: 5, token: 7, tokens: 2 },
      { start: 6, end: 9, token: 9, tokens: 1 },
      { start: 10, end: 17, token: 10, tokens: 3 },
    ],
  };
  const answer = { first: 4, last: 130, right: ['Größe', ''] };
  assert.deepEqual(unpackAnswer(packAnswer(answer)), answer);
  assert.deepEqual(unpackAnswer(packAnswer({ ...answer, window })), { ...answer, window });
  const none = { ...answer, right: [], window: { ...window, mayLack: false, words: [] } };
  assert.deepEqual(unpackAnswer(packAnswer(none)), none);
});
