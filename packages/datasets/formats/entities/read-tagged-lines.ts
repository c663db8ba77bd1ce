// Reads the CoNLL and Stanford NER formats: one word and its tag per line, with a blank line between sentences.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { linesOf, type TextLine } from '../records/text-lines.ts';
import { positionalName } from '../tables/missing-header.ts';
import { isBioTag, type TaggedWords } from './read-tags.ts';

const expectedForms =
  'expected one word and tag per line (such as "Paris B-LOC") with an empty line between sentences, JSONL with ' +
  '"text" and "entities", or a table with sentence, word and tag columns';
const documentStart = '-DOCSTART-';

/** Whether a file starts with a word and a BIO-style tag. Files whose tags are bare class names may not be detected. */
export function isTagged(text: string): boolean {
  for (const { content } of linesOf(text)) {
    if (content.startsWith(documentStart) || isComment(content)) continue;
    const cells = wordsIn(content);
    return cells.length > 1 && isBioTag(cells.at(-1) as string);
  }
  return false;
}

/** Reads the sentences. Throws DataInvalid. */
export function* readTaggedLines(text: string, file: string, ledger = new InputLedger()): Generator<TaggedWords> {
  const { cellsOf, word, tag: tagAt } = columnsIn(text);
  if (!isTagged(text) && !/[ \t]O[^\S\n]*$/m.test(text)) {
    const found = 'found no word with the tag O, which marks words outside entities';
    throw new ThawError('DataInvalid', `${file}: ${found}; ${expectedForms}`);
  }
  let words: string[] = [];
  let tags: string[] = [];
  let [first, line, isValid] = [1, 0, true];
  for (const content of [...text.split('\n'), '']) {
    line += 1;
    if (words.length === 0 && isComment(content)) continue;
    if (content.trim() === '' || content.startsWith(documentStart)) {
      if (words.length > 0 && isValid) yield { line: first, words, tags };
      [words, tags, isValid] = [[], [], true];
      continue;
    }
    const cells = cellsOf(content.trimEnd());
    const [found, tag] = [cells[word]?.trim(), cells.at(tagAt)?.trim()];
    if (cells.length < word + 2 || !found || !tag || /\s/.test(tag)) {
      const expected = 'expected a word and its tag, such as "Paris B-LOC", or an empty line';
      const problem = `${file}:${line}: found "${content.slice(0, 40)}"; ${expected}`;
      // The whole sentence is skipped.
      if (isValid) ledger.rejectRow({ file, line }, new ThawError('DataInvalid', problem));
      isValid = false;
      continue;
    }
    for (let index = word + 1; index < cells.length; index++) {
      const value = cells[index] as string;
      if (index === (tagAt + cells.length) % cells.length || value === '') continue;
      ledger.skip({
        kind: 'column',
        name: positionalName(index),
        location: `${file}:${line}`,
        value,
        isMetadata: !isEntityTag(value),
      });
    }
    if (words.length === 0) first = line;
    words.push(found);
    tags.push(tag);
  }
}

/** Whether a value in another column marks an entity, unlike a part of speech or a syntactic chunk such as B-NP. */
function isEntityTag(value: string): boolean {
  return value !== 'O' && isBioTag(value) && !/^.-([NVP]P|AD[JV]P|CONJP|UCP|SBAR|PRT|INTJ|LST|[NVP]C)$/.test(value);
}

/** Whether a line before a sentence is a comment. "#" can also be a tagged word. */
function isComment(content: string): boolean {
  return /^#\s/.test(content) && !isBioTag(wordsIn(content).at(-1) as string);
}

interface TagColumns {
  readonly cellsOf: (line: string) => string[];
  readonly word: number;
  readonly tag: number;
}

/** Number of lines used to detect the columns. */
const sniffedLines = 100;

/**
 * Detects the delimiter and the word and tag columns, which are normally the first and the last. In files with numbered
 * words, the word follows its number, and tags of nested entities follow the main tag.
 */
function columnsIn(text: string): TagColumns {
  const head: TextLine[] = [];
  for (const line of linesOf(text)) {
    if (!line.content.startsWith(documentStart) && !isComment(line.content)) head.push(line);
    if (head.length === sniffedLines) break;
  }
  // Tab-separated cells may contain spaces, unless every first cell does.
  const hasTabs =
    head.every(({ content }) => content.includes('\t')) && head.some(({ content }) => /^\S+\t/.test(content));
  const cellsOf = (line: string): string[] => line.split(hasTabs && line.includes('\t') ? '\t' : /[ \t]+/);
  const rows = head.map(({ content, line }) => ({ cells: cellsOf(content.trimEnd()), line }));
  let number = 0;
  const hasSecond = rows.some(({ cells }) => cells[0] === '2');
  const areNumbered =
    hasSecond &&
    rows.every(({ cells, line }, i) => {
      number = line - 1 === rows[i - 1]?.line ? number + 1 : 1;
      return cells.length > 2 && cells[0] === String(number);
    });
  if (!areNumbered) return { cellsOf, word: 0, tag: -1 };
  return { cellsOf, word: 1, tag: rows.every(({ cells }) => isBioTag(cells[2] ?? '')) ? 2 : -1 };
}

const wordsIn = (line: string): string[] => line.trim().split(/[ \t]+/);
