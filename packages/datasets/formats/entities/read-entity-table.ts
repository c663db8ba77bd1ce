// Reads NER samples from tables: one row per word, as on Kaggle, or one row per text with lists that pandas wrote in
// Python or NumPy notation.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { structureIn } from '../shared/cell-values.ts';
import { accountForColumns } from '../tables/account-columns.ts';
import { type CsvRows, firstRows, type Row } from '../tables/table-rows.ts';
import type { ListedText } from './listed-text.ts';
import { type EntityOptions, parseEntityObject } from './read-entities.ts';
import { isBioTag, type TaggedWords } from './read-tags.ts';

const columns = {
  word: ['word', 'words', 'token', 'tokens'],
  tag: ['tag', 'tags', 'ner', 'nertag', 'nertags', 'label', 'labels'],
  sentence: ['sentence', 'sentenceid', 'sentenceidx', 'sentenceno', 'sentencenumber', 'sentid'],
  text: ['text'],
  entities: ['entities', 'spans', 'label', 'labels'],
} as const;

type Column = keyof typeof columns;

const expected =
  'expected one row per word with columns such as Sentence #,Word,Tag, or the columns tokens and tags with a ' +
  'list in each cell, or JSONL with "text" and "entities"';

function columnOf(header: readonly string[], column: Column): number {
  const keys = header.map((name) =>
    nameKey(name)
      .toLowerCase()
      .replace(/[^a-z]+/g, ''),
  );
  return columns[column].map((name) => keys.indexOf(name)).find((index) => index >= 0) ?? -1;
}

function hasColumns(header: readonly string[], ...required: readonly Column[]): boolean {
  return required.every((column) => columnOf(header, column) >= 0);
}

/** Returns the column that contains whole texts, as opposed to sentence numbers. */
function textColumn(header: readonly string[]): number {
  return header.findIndex((name) => ['text', 'sentence'].includes(nameKey(name).toLowerCase()));
}

/**
 * Returns the layout below a header with word and tag columns, or text and entity columns: table rows, or CoNLL-style
 * lines with blank lines between sentences. Returns null without such a header.
 */
export function entityTableLayout(text: string): 'rows' | 'lines' | null {
  const header = headerOf(text);
  const hasTags = hasColumns(header, 'tag');
  const hasTexts = textColumn(header) >= 0 && (hasTags || hasColumns(header, 'entities'));
  if (hasTexts || hasColumns(header, 'word', 'tag', 'sentence')) return 'rows';
  if (!hasColumns(header, 'word') || !hasTags) return null;
  return /\n[^\S\n]*\n\s*\S/.test(text) ? 'lines' : 'rows';
}

/** Whether a table has word and tag columns, which only NER data has. */
export function hasWordColumns(text: string): boolean {
  return hasColumns(headerOf(text), 'word', 'tag');
}

function headerOf(text: string): string[] {
  const [, first = ''] = /^(?:sep=.\n)?\s*(.*)/i.exec(text) ?? [];
  return first.replaceAll('"', '').split(/[,;\t|]/);
}

/** Yields null for an unlabeled text, and undefined for a row that the ledger has as invalid. Throws DataInvalid. */
export function* readEntityTable(
  table: CsvRows,
  file: string,
  options: EntityOptions = { ledger: new InputLedger() },
): Generator<ListedText | TaggedWords | null | undefined> {
  const { header, rows } = table;
  const { ledger } = options;
  const [word, tag, sentence] = [columnOf(header, 'word'), columnOf(header, 'tag'), columnOf(header, 'sentence')];
  const words = word >= 0 ? word : textColumn(header);
  const areLists = firstRows(rows, sniffedRows).some(({ values }) => listIn(values[tag]));
  if (areLists || (word >= 0 && tag >= 0)) {
    ledger.describe({ input: `the column "${header[words]}"`, labels: `the column "${header[tag]}"` });
    const isMetadata = (name: string): boolean => /^(text|pos|chunk)(_?tags?)?$/i.test(name);
    accountForColumns(table, { file, ledger, used: [words, tag, sentence], isMetadata });
  }
  if (word >= 0 && tag >= 0 && !areLists) {
    if (sentence >= 0) return yield* sentencesOf(rows, { word, tag, sentence }, file);
    throw new ThawError('DataInvalid', `${file}:1: found columns ${header.join(', ')}; ${expected}`);
  }
  for (const { values, line } of rows) {
    const location = { file, line };
    if (areLists) {
      const tokens = listIn(values[words]) ?? (values[words] ?? '').split(/\s+/);
      yield ledger.parseRow(location, () =>
        parseEntityObject({ tokens, tags: listIn(values[tag]) ?? [values[tag]] }, location),
      );
      continue;
    }
    const fields = header.map((name, i) => fieldOf(name, values[i] ?? ''));
    const read = ledger.parseRow(location, () => parseEntityObject(Object.fromEntries(fields), location, options));
    // The CSV reader normalizes line endings to \n, but the offsets may count \r\n. Alignment decides by word
    // boundaries.
    const isText = read && 'names' in read;
    yield isText ? { ...read, text: read.text.replaceAll('\n', '\r\n'), counting: 'plainCharacters' } : read;
  }
}

/** Number of rows checked for lists of tags. One row is not enough, because a one-word text has a single tag. */
const sniffedRows = 100;

/** Groups one-word rows into sentences. Some files have the sentence id only in a sentence's first row. */
function* sentencesOf(
  rows: Iterable<Row>,
  { word, tag, sentence }: Readonly<Record<'word' | 'tag' | 'sentence', number>>,
  file: string,
): Generator<TaggedWords> {
  let current = { line: 0, words: [] as string[], tags: [] as string[] };
  let name = '';
  for (const { values, line } of rows) {
    const sentenceId = values[sentence] ?? '';
    if (sentenceId === '' && name === '') {
      const remedy = 'expected a sentence id, at least in the first row of each sentence';
      throw new ThawError('DataInvalid', `${file}:${line}: found a word without a sentence; ${remedy}`);
    }
    if (sentenceId !== '' && sentenceId !== name) {
      if (current.words.length > 0) yield current;
      [current, name] = [{ line, words: [], tags: [] }, sentenceId];
    }
    const [text = '', kind = ''] = [values[word], values[tag]];
    if (text === '' || kind === '') {
      const found = `found ${text === '' ? 'no word' : `the word "${text}" without a tag`}`;
      throw new ThawError('DataInvalid', `${file}:${line}: ${found}; expected a word and its tag in each row`);
    }
    current.words.push(text);
    current.tags.push(kind);
  }
  if (current.words.length > 0) yield current;
}

function fieldOf(name: string, cell: string): readonly [string, unknown] {
  const key = nameKey(name).toLowerCase();
  if (key === 'text') return [key, cell];
  return [
    columnOf([key], 'entities') === 0 || ['answer', 'annotation_id', 'split'].includes(key) ? key : name,
    structureIn(cell),
  ];
}

/** Parses a cell as a list of words or tags, including space-separated tags; null for any other cell. */
function listIn(cell = ''): readonly unknown[] | null {
  const value = structureIn(cell);
  if (Array.isArray(value)) return value.every((one) => typeof one !== 'object') ? value : null;
  const parts = cell.trim().split(/\s+/);
  return parts.length > 1 && parts.every(isBioTag) ? parts : null;
}
