// Finds the two columns of texts that are judged together, such as a premise and a hypothesis, by their usual names.

import { columnKey } from './column-names.ts';
import type { CsvRows } from './list-rows.ts';

/** Names of the first and the second text, as GLUE, SNLI and transformers' scripts have them. */
const pairs: readonly (readonly [first: string, second: string])[] = [
  ['text', 'textpair'],
  ['texta', 'textb'],
  ['text1', 'text2'],
  ['sentence1', 'sentence2'],
  ['sentencea', 'sentenceb'],
  ['premise', 'hypothesis'],
  ['question1', 'question2'],
  ['question', 'sentence'],
  ['question', 'answer'],
  ['query', 'passage'],
  ['query', 'document'],
  ['claim', 'evidence'],
];

export type PairPlaces = readonly [first: number, second: number];

/** The places of the two columns; undefined where there is no such pair. */
export function usualPair(header: readonly string[]): PairPlaces | undefined {
  const keys = header.map(columnKey);
  const places = pairs.map(([first, second]): PairPlaces => [keys.indexOf(first), keys.indexOf(second)]);
  return places.find((pair) => !pair.includes(-1));
}

/** Rows in which a column is looked at, and words that most texts have at least. */
const [rowsMax, wordsMin] = [200, 3];

/**
 * The names of columns that hold texts, beside those that are used: most of their values have several words, and most
 * of them come once.
 */
export function otherTexts({ header, rows }: CsvRows, used: ReadonlySet<number | undefined>): string[] {
  const some: (readonly string[])[] = [];
  for (const { values } of rows) {
    some.push(values);
    if (some.length === rowsMax) break;
  }
  return header.filter((name, place) => {
    if (name === '' || used.has(place)) return false;
    const values = some.map((row) => row[place] ?? '');
    const texts = values.filter((value) => (value.match(/\p{L}{2,}/gu) ?? []).length >= wordsMin);
    return 2 * texts.length > some.length && 2 * new Set(texts).size > texts.length;
  });
}
