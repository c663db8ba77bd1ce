// Serializes a question-answering label: varints, then the strings whose lengths they give. Each word takes three bytes
// in addition to its text.

import type { AnswerSpan, ContextWindow, WordTokens } from './label.ts';
import { PackedReader, pushVarint } from './varint.ts';

type Packed = Pick<AnswerSpan, 'first' | 'last' | 'right' | 'window'>;

export function packAnswer({ first, last, right, window }: Packed): Uint8Array {
  const texts = [...right, ...(window ? [window.question, window.text] : [])].map((text) => Buffer.from(text));
  const numbers = [
    first,
    last,
    right.length,
    ...texts.map(({ length }) => length),
    ...(window ? windowNumbers(window) : []),
  ];
  const bytes: number[] = [Number(window !== undefined)];
  for (const number of numbers) pushVarint(bytes, number);
  return Buffer.concat([Uint8Array.from(bytes), ...texts]);
}

function windowNumbers({ start, index, count, mayLack, words }: ContextWindow): number[] {
  let previousEnd = 0;
  const wordFields = words.flatMap((word) => {
    const gap = word.start - previousEnd;
    previousEnd = word.end;
    return [gap, word.end - word.start, word.tokens];
  });
  return [start, index, count, Number(mayLack), words[0]?.token ?? 0, words.length, ...wordFields];
}

export function unpackAnswer(bytes: Uint8Array): Packed {
  const reader = new PackedReader(bytes);
  const hasWindow = reader.byte() === 1;
  const [first, last, count] = [reader.number(), reader.number(), reader.number()];
  const lengths = Array.from({ length: count + (hasWindow ? 2 : 0) }, () => reader.number());
  const window = hasWindow ? unpackWindow(reader) : null;
  const texts = lengths.map((length) => Buffer.from(reader.bytes(length)).toString());
  const [question = '', text = ''] = texts.slice(count);
  return { first, last, right: texts.slice(0, count), ...(window && { window: { question, text, ...window } }) };
}

function unpackWindow(reader: PackedReader): Omit<ContextWindow, 'question' | 'text'> {
  const [start, position, count] = [reader.number(), reader.number(), reader.number()];
  const mayLack = reader.number() === 1;
  let [token, previousEnd] = [reader.number(), 0];
  const words = Array.from({ length: reader.number() }, (): WordTokens => {
    const begin = previousEnd + reader.number();
    previousEnd = begin + reader.number();
    const tokens = reader.number();
    token += tokens;
    return { start: begin, end: previousEnd, token: token - tokens, tokens };
  });
  return { start, index: position, count, mayLack, words };
}
