// Encodes a text pair, such as a premise and a hypothesis, as one sequence with the tokenizer's separator. Truncation
// follows the `longest_first` strategy of transformers.

import { splitPair } from './question-text.ts';
import type { WordEncoder } from './tag-words.ts';

export interface PairEncoder extends WordEncoder {
  /** Tokens between the two texts. */
  readonly between: readonly number[];
}

export interface EncodedPair {
  /** Token IDs, padded with -1. */
  readonly ids: Int32Array;
  /** The token count before truncation. */
  readonly all: number;
  readonly isCutOff: boolean;
}

/** Encodes a sample whose first line is the first text. Throws BadSample if either text is missing. */
export function encodePair(sample: string, tokens: number, { encodePart, ends, between }: PairEncoder): EncodedPair {
  const [first, second] = splitPair(sample);
  const [begin, end] = ends;
  const parts = [encodePart(first), encodePart(second)] as const;
  const room = tokens - begin.length - between.length - end.length;
  const [firstLength, secondLength] = truncatedLengths(room, [parts[0].length, parts[1].length]);
  const ids = new Int32Array(tokens).fill(-1);
  ids.set([...begin, ...parts[0].slice(0, firstLength), ...between, ...parts[1].slice(0, secondLength), ...end]);
  const whole = parts[0].length + parts[1].length;
  return { ids, all: tokens - room + whole, isCutOff: firstLength + secondLength < whole };
}

/** Returns the number of tokens to keep of each text. The shorter is truncated only if it exceeds half the budget. */
function truncatedLengths(room: number, [first, second]: readonly [number, number]): readonly [number, number] {
  if (first + second <= room) return [first, second];
  const half = Math.floor(room / 2);
  const shorter = Math.min(first, second, half);
  return first <= second ? [shorter, room - shorter] : [room - shorter, shorter];
}

/** Decodes a pair for display, with a slash between the texts. */
export function quotePair(
  ids: readonly number[],
  { between, decode }: Pick<PairEncoder, 'between'> & { readonly decode: (ids: readonly number[]) => string },
): string {
  const isBetween = (position: number): boolean => between.every((token, i) => ids[position + i] === token);
  const position = ids.findIndex((_, at) => at > 0 && isBetween(at));
  if (position < 0) return decode(ids);
  return [ids.slice(0, position), ids.slice(position)].map((part) => decode(part).trim()).join(' / ');
}
