// The entities that a network has found in a text, as pieces of it.

import { entitiesIn, typeName, typeOf } from './tags.ts';

/** A word of a text, and the token at which the network answers for it. */
export interface Word {
  readonly text: string;
  /** Where the word begins in the text, in characters; `end` is the character after it. */
  readonly start: number;
  readonly end: number;
  readonly token: number;
}

export interface FoundEntity {
  readonly class: string;
  readonly text: string;
  readonly start: number;
  readonly end: number;
  /** How sure the network is: the mean probability of the classes of the entity's words. */
  readonly score: number;
}

/** Finds the entities in an answer, [tokens, classes]. */
export function foundEntities(outputs: Float32Array, names: readonly string[], words: readonly Word[]): FoundEntity[] {
  const best = words.map(({ token }) => {
    const own = outputs.subarray(token * names.length, (token + 1) * names.length);
    const tag = own.reduce((most, one, i) => (one > (own[most] as number) ? i : most), 0);
    return { tag, probability: own[tag] as number };
  });
  return entitiesIn(best.map(({ tag }) => tag)).map(({ type, start, end }) => {
    const own = best.slice(start, end);
    const [first, last] = [words[start] as Word, words[end - 1] as Word];
    const tag = own.find((one) => typeOf(one.tag) === type)?.tag ?? 0;
    const parts = words.slice(start, end);
    const text = parts
      .map((word, i) => (i > 0 && word.start > (parts[i - 1] as Word).end ? ' ' : '') + word.text)
      .join('');
    return {
      class: typeName(names[tag] as string),
      text,
      start: first.start,
      end: last.end,
      score: own.reduce((sum, { probability }) => sum + probability, 0) / own.length,
    };
  });
}
