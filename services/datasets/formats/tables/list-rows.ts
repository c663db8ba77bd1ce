// Reads lists with `PATH LABEL` in each line, as data sets of videos and pictures have them.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { linesOf } from './text-lines.ts';

export interface Row {
  readonly values: readonly string[];
  /** Line of the row in its file, counted from 1. */
  readonly line: number;
  /** What the row is known by in its file, where several may stand in one line. */
  readonly place?: string;
  /** Lists and objects in place of values, by their columns, as JSON may have them. */
  readonly structures?: ReadonlyMap<number, object>;
}

export interface CsvRows {
  /** The character between columns, where a single one separates them. */
  readonly separator?: string;
  readonly header: readonly string[];
  /**
   * Rows with as many values as the header. They are made again each time they are iterated, because a million would
   * fill the memory.
   */
  readonly rows: Iterable<Row>;
  /** What the user should know about how the list was read, one sentence each. */
  readonly warnings?: readonly string[];
  /** What writes labels in the form of this list, by its name; absent for tables. */
  readonly labelForm?: string;
  /** Whether the rows are turns of people and their assistants, which a language model learns in another way. */
  readonly areConversations?: boolean;
}

interface ListSource {
  readonly file: string;
  readonly of: SampleFiles;
}

/** The rows of such a list; null for a list with a header. Iterating the rows throws DataInvalid. */
export function listedRows(text: string, source: ListSource): CsvRows | null {
  const [first = ''] = text.trimStart().split('\n', 1);
  const [location = ''] = labelled(first) ?? [];
  if (!source.of.extensions.has(path.extname(location).toLowerCase())) {
    refuseOther(first, source);
    return null;
  }
  return { header: ['path', 'label'], rows: { [Symbol.iterator]: () => labelledRows(text, source.file) } };
}

/** Refuses lists of other frameworks that look like `PATH LABEL`. Throws DataInvalid. */
function refuseOther(first: string, { file, of }: ListSource): void {
  const words = first.trim().split(/\s+/);
  const isFile = (word: string): boolean => of.extensions.has(path.extname(word).toLowerCase());
  const place = words.findIndex(isFile);
  const labels = words.slice(place + 1);
  const expected = `expected a path and one label in each line, such as a.${of.hasStretches ? 'mp4' : 'png'} run`;
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:1: found "${first.trim()}", ${found}`);
  };
  if (place >= 0 && labels.length > 1 && labels.every((word) => /^\d+$/.test(word)))
    refuse(`a path with ${labels.length} labels; ${expected}`);
  if (of.hasStretches && /^[^,;\t|]*[^\d\s,;\t|][^,;\t|]*(\s+\d+){2,3}$/.test(first.trim()))
    refuse(`as lists of folders with frames have it; ${expected}: ffmpeg makes a video of such a folder`);
}

/**
 * Divides a line into path and label. Paths may have spaces and commas but labels of such lists have none, so the last
 * one divides them.
 */
function labelled(line: string): readonly [location: string, label: string] | null {
  const [, location, label] = /^\s*(.*\S)(?:\s+|\s*[,;]\s*)([^\s,;]+)\s*$/.exec(line) ?? [];
  return location === undefined || label === undefined ? null : [location.replace(/[,;]$/, ''), label];
}

function* labelledRows(text: string, file: string): Generator<Row> {
  for (const { content, line } of linesOf(text)) {
    const values = labelled(content);
    if (!values) throw new ThawError('DataInvalid', `${file}:${line}: found "${content}"; expected a path and a label`);
    yield { values, line };
  }
}
