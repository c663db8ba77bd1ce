// Selects the files of a dataset that is one file, or a folder with one or more files for each split.

import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleListing } from '../../sample-list.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import { shardGapWarnings } from '../accounting/shard-gaps.ts';
import type { DataPath } from '../data-path.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { splitFilesText, splitInName, splitNamed, splitsOfFiles } from '../shared/split-names.ts';

export interface SplitFile {
  /** Absolute path. */
  readonly file: string;
  /** The path relative to the dataset's folder, or the name of a single file. */
  readonly name: string;
  /** The file's split, if the files of a folder are named after splits. */
  readonly set?: SplitName | undefined;
}

/** Next to other files, these name classes. Without a split in their names, they would pass for the training set. */
const classListName = /(^|\/)((classes|(class|label)[_-]?(names|ind|map)|id2label|label2id)\.\w+|labels\.txt)$/i;

/**
 * Returns the files at a path. In a folder, the first of `patterns` that matches any file selects them, so that a
 * dataset that is stored in two file types is read once. A single file may have any name. Throws DataInvalid.
 */
export async function splitFilesAt(dataPath: DataPath, patterns: readonly RegExp[]): Promise<SplitFile[]> {
  const { isFile, location } = dataPath;
  if (isFile) return [{ file: location, name: path.basename(location) }];
  const all: string[] = [];
  for (const name of (await dataPath.listing()).files) {
    const isCandidate = patterns.some((pattern) => pattern.test(name));
    if (isCandidate && !isMetadataFile(name)) all.push(name);
  }
  const data = all.every((name) => classListName.test(name)) ? all : all.filter((name) => !classListName.test(name));
  const byType = patterns.map((pattern) => data.filter((name) => pattern.test(name)).sort());
  const names = datasetFiles(byType);
  const splits = splitsOfFiles(names);
  const chosen = [...(splits?.keys() ?? names)];
  requireOneDataset(chosen, dataPath);
  return chosen.map((name) => ({ file: path.join(location, name), name, set: splits?.get(name) }));
}

/** Prefers files that are named after splits. Subfolders such as data/ or train/ count next to other files only then. */
function datasetFiles(byType: readonly (readonly string[])[]): readonly string[] {
  const hasTop = byType.flat().some((name) => !name.includes('/'));
  const isUsual = (name: string) =>
    name
      .split('/')
      .slice(0, -1)
      .every((part) => part === 'data' || splitNamed(part));
  const inFolders = byType.map((names) => names.filter((name) => name.includes('/') && (!hasTop || isUsual(name))));
  const atTop = byType.map((names) => names.filter((name) => !name.includes('/')));
  const candidates = [...atTop, ...inFolders].filter(({ length }) => length > 0);
  const splitsIn = (names: readonly string[]) => names.map((name) => splitInName(name));
  const main =
    candidates.find(splitsOfFiles) ??
    candidates.find((names) => splitsIn(names).includes('train')) ??
    candidates[0] ??
    [];
  // Each split may have its own file type, such as train.csv and test.jsonl.
  const known = new Set(splitsIn(main));
  const others = candidates.flat().filter((name) => {
    const set = path.dirname(name) === path.dirname(main[0] ?? '') && splitNamed(path.parse(name).name);
    return set && known.has('train') && !known.has(set) && known.add(set);
  });
  return [...main, ...others];
}

/** Rejects files in unrelated folders, such as the configurations of a hub dataset, which must not be mixed. */
function requireOneDataset(names: readonly string[], { field, location }: DataPath): void {
  const parentOf = (name: string) =>
    name
      .split('/')
      .slice(0, -1)
      .filter((part) => !splitInName(part))
      .join('/');
  const [one, other] = new Set(names.map(parentOf));
  if (other === undefined) return;
  const found = `found data files in several folders, such as ${one || '.'} and ${other || '.'}`;
  throw new ThawError('DataInvalid', `${field}: ${location}: ${found}; expected the path of one folder or file`);
}

/** Declares the files as read, and their names as the source of the splits. */
export function useSplitFiles(files: readonly SplitFile[], ledger: InputLedger): void {
  for (const { file } of files) ledger.useFile(file);
  const splits = new Map(files.flatMap(({ name, set }) => (set ? [[name, set] as const] : [])));
  if (splits.size > 0) ledger.describe({ splits: splitFilesText(splits) });
}

/** Reports a record whose own split differs from that of its file, because the file name wins. */
export function accountForOwnSplit({ file, set }: Omit<SplitFile, 'name'>, value: unknown, ledger: InputLedger): void {
  if (!set || typeof value !== 'string' || (splitNamed(value) ?? set) === set) return;
  ledger.skip({ kind: 'field', name: 'split', value, location: file, remedy: 'the file names define the splits' });
}

/** Warns about the files of a folder that are read as one dataset: about missing shards, and about unrelated files. */
export function splitFileWarnings(files: readonly SplitFile[], ledger: InputLedger): string[] {
  const names = files.map(({ name }) => name);
  return [...joinedFileWarnings(files), ...shardGapWarnings(names, ledger)];
}

/** Warns about files that are joined although they are not shards, because they may be alternatives or copies. */
function joinedFileWarnings(files: readonly SplitFile[]): string[] {
  const stemOf = ({ name }: SplitFile): string => (/fold/i.test(name) ? name : name.replace(/[\da-f]{16}|\d+/g, ''));
  for (const set of [undefined, ...splitNames]) {
    const [first, ...others] = files.filter((file) => file.set === set);
    const other = first && others.find((file) => stemOf(file) !== stemOf(first));
    if (!other || (!set && !files.some(({ name }) => splitInName(name) || /backup|copy|fold|predict/i.test(name))))
      continue;
    const joined = `${others.length + 1} files are joined into ${set ? `the ${set} set` : 'one dataset'}`;
    return [`${joined}, such as ${first.name} and ${other.name}; list unwanted files in data.ignore`];
  }
  return [];
}

export interface SplitFileFormat extends Pick<SampleFormat, 'title' | 'begins' | 'writers'> {
  /** Match the format's files in a folder, in order of preference. */
  readonly names: readonly RegExp[];
  /** Lists the samples. Throws DataInvalid. */
  read(files: readonly SplitFile[], dataPath: DataPath, options: ReaderOptions): Promise<SampleListing>;
}

/** Builds a format whose files contain the samples themselves. */
export function splitFileFormat({ names, read, ...format }: SplitFileFormat): SampleFormat {
  return {
    ...format,
    async find(dataPath, options) {
      const files = await splitFilesAt(dataPath, names);
      if (files.length === 0) return null;
      useSplitFiles(files, options.ledger);
      const readAll = async () => {
        const listing = await read(files, dataPath, options);
        const warnings = dataPath.isFile ? [] : splitFileWarnings(files, options.ledger);
        return { ...listing, warnings: [...warnings, ...listing.warnings] };
      };
      return {
        hasColumns: true,
        read: readAll,
        files: async () => files.map(({ file }) => file),
      };
    },
  };
}
