// Builds dataset formats for files of annotated texts or conversations: one file, or a folder with one file per split.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import type { SampleListing } from '../../sample-list.ts';
import { type DataPath, isSystemEntry } from '../data-path.ts';
import { splitNamed } from '../folders/split-aliases.ts';
import type { SampleFormat, SampleReadOptions } from '../sample-format.ts';

export interface TextFile {
  readonly file: string;
  readonly name: string;
  /** The file's split, if the files of a folder are named after splits. */
  readonly set?: SplitName | undefined;
  readonly text: string;
}

export interface TextFileFormat extends Pick<SampleFormat, 'title' | 'begins'> {
  /** Matches the format's files in a folder. A single file may have any name. */
  readonly names: RegExp;
  /** Lists the samples. Throws DataInvalid. */
  read(lists: AsyncIterable<TextFile>, dataPath: DataPath, options: SampleReadOptions): Promise<SampleListing>;
}

export function textFileFormat({ names, read, ...format }: TextFileFormat): SampleFormat {
  return {
    ...format,
    async find(dataPath, options) {
      const files = await textFilesAt(dataPath, names);
      if (files.length === 0) return null;
      return { read: () => read(textsOf(files, options), dataPath, options), files: async () => files };
    },
  };
}

/** Returns the absolute paths of the matching files at a path, without searching subfolders. */
export async function textFilesAt({ isFile, location }: DataPath, names: RegExp): Promise<string[]> {
  if (isFile) return [location];
  const found = (await readdir(location)).filter((name) => names.test(name) && !isSystemEntry(name)).sort();
  return found.map((name) => path.join(location, name));
}

async function* textsOf(files: readonly string[], options: SampleReadOptions): AsyncGenerator<TextFile> {
  const sets = files.map((file) => setOf(path.basename(file)));
  const areSets = files.length > 1 && sets.every((set) => set !== undefined);
  for (const [i, file] of files.entries()) {
    const text = await textOf(file, options);
    yield { file, name: path.basename(file), text, ...(areSets && { set: sets[i] }) };
  }
}

/** Reads a file and normalizes its line endings to \n. Throws DataInvalid. */
export async function textOf(
  file: string,
  { encoding, dataRules }: Pick<SampleReadOptions, 'encoding' | 'dataRules'> = {},
): Promise<string> {
  const text = decodeText(await readFile(file), encoding, { areRows: !isReadBy(3, dataRules) });
  if (typeof text === 'string') return text.replace(/\r\n?/g, '\n');
  throw new ThawError('DataInvalid', `${file}: found ${text.found}; expected UTF-8, or set spec.data.encoding`);
}

/** Returns the split that a file is named after. NLP datasets often call the validation set `dev`. */
function setOf(name: string): SplitName | undefined {
  const words = name.split(/[^A-Za-z]+/);
  return words.map((word) => (word === 'dev' ? 'validation' : splitNamed(word))).find((one) => one !== undefined);
}
