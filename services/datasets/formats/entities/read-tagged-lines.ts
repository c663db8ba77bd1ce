// Reads files with a word and its tag in each line, and an empty line between sentences, as CoNLL's tasks and programs
// of Stanford have them.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { linesOf, type TextLine } from '../tables/text-lines.ts';
import { isPlainlyTag, type TaggedWords } from './read-tags.ts';

const expectedForms =
  'expected a word and its tag in each line, such as "Paris B-LOC", with an empty line between sentences, JSON lines with ' +
  '"text" and "entities", or a table with columns for the sentence, the word and its tag';
const documentStart = '-DOCSTART-';

/** Whether a file begins with a word and a tag; a file whose tags are the classes alone may still be such a list. */
export function isTagged(text: string): boolean {
  for (const { content } of linesOf(text)) {
    if (content.startsWith(documentStart) || isComment(content)) continue;
    const cells = content.trim().split(/[ \t]+/);
    return cells.length > 1 && isPlainlyTag(cells.at(-1) as string);
  }
  return false;
}

/** Reads the sentences. Throws DataInvalid. */
export function* readTaggedLines(text: string, file: string): Generator<TaggedWords> {
  const { cellsOf, word, tag: tagAt } = columnsIn(text);
  if (!isTagged(text) && !/[ \t]O[^\S\n]*$/m.test(text)) {
    const found = 'found no word with the tag O, which those outside of names have';
    throw new ThawError('DataInvalid', `${file}: ${found}; ${expectedForms}`);
  }
  let words: string[] = [];
  let tags: string[] = [];
  let [first, line] = [1, 0];
  for (const content of [...text.split('\n'), '']) {
    line += 1;
    if (words.length === 0 && isComment(content)) continue;
    if (content.trim() === '' || content.startsWith(documentStart)) {
      if (words.length > 0) yield { line: first, words, tags };
      [words, tags] = [[], []];
      continue;
    }
    const cells = cellsOf(content.trimEnd());
    const [found, tag] = [cells[word]?.trim(), cells.at(tagAt)?.trim()];
    if (cells.length < word + 2 || !found || !tag || /\s/.test(tag)) {
      const expected = 'expected a word and its tag, such as "Paris B-LOC", or an empty line';
      throw new ThawError('DataInvalid', `${file}:${line}: found "${content.slice(0, 40)}"; ${expected}`);
    }
    if (words.length === 0) first = line;
    words.push(found);
    tags.push(tag);
  }
}

/** Comments stand before a sentence. The sign itself may be a word. */
function isComment(content: string): boolean {
  return (
    /^#\s/.test(content) &&
    !isPlainlyTag(
      content
        .trim()
        .split(/[ \t]+/)
        .at(-1) as string,
    )
  );
}

interface TagColumns {
  readonly cellsOf: (line: string) => string[];
  readonly word: number;
  readonly tag: number;
}

/** Lines that tell which columns a list has. */
const tellingLines = 100;

/**
 * Finds out what stands between columns, and which of them have words and tags: the first and the last. Lists that
 * number the words of a sentence have the word after its number, and names that lie within others behind the tag.
 */
function columnsIn(text: string): TagColumns {
  const begun: TextLine[] = [];
  for (const line of linesOf(text)) {
    if (!line.content.startsWith(documentStart) && !isComment(line.content)) begun.push(line);
    if (begun.length === tellingLines) break;
  }
  // A cell between tabs may have blanks, unless all of the first cells do.
  const hasTabs =
    begun.every(({ content }) => content.includes('\t')) && begun.some(({ content }) => /^\S+\t/.test(content));
  const cellsOf = (line: string): string[] => line.split(hasTabs && line.includes('\t') ? '\t' : /[ \t]+/);
  const rows = begun.map(({ content, line }) => ({ cells: cellsOf(content.trimEnd()), line }));
  let number = 0;
  const hasSecond = rows.some(({ cells }) => cells[0] === '2');
  const areNumbered =
    hasSecond &&
    rows.every(({ cells, line }, i) => {
      number = line - 1 === rows[i - 1]?.line ? number + 1 : 1;
      return cells.length > 2 && cells[0] === String(number);
    });
  if (!areNumbered) return { cellsOf, word: 0, tag: -1 };
  return { cellsOf, word: 1, tag: rows.every(({ cells }) => isPlainlyTag(cells[2] ?? '')) ? 2 : -1 };
}
