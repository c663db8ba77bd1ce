// Finds the columns of a text pair, such as premise and hypothesis, by their common names.

import { columnKey } from './column-names.ts';
import { type CsvRows, firstRows } from './table-rows.ts';

/** Names of the first and second text in GLUE, SNLI and the transformers example scripts. */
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

export type PairColumns = readonly [first: number, second: number];

/** Returns the indices of the two columns; undefined if there is no such pair. */
export function defaultPairColumns(header: readonly string[]): PairColumns | undefined {
  const keys = header.map(columnKey);
  const candidates = pairs.map(([first, second]): PairColumns => [keys.indexOf(first), keys.indexOf(second)]);
  return candidates.find((pair) => !pair.includes(-1));
}

/** Number of rows to inspect, and the minimum number of words in a typical text. */
const [rowsMax, wordsMin] = [200, 3];

/** Returns the names of unused text columns: those whose values mostly have several words and are mostly unique. */
export function otherTexts({ header, rows }: CsvRows, used: ReadonlySet<number | undefined>): string[] {
  const head = firstRows(rows, rowsMax);
  return header.filter((name, index) => {
    if (name === '' || used.has(index)) return false;
    const values = head.map((row) => row.values[index] ?? '');
    const texts = values.filter((value) => (value.match(/\p{L}{2,}/gu) ?? []).length >= wordsMin);
    return 2 * texts.length > head.length && 2 * new Set(texts).size > texts.length;
  });
}
