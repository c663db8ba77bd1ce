// Reads unlabeled text: every file in a folder, or one large file split into parts.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { documentSeparators } from '@thaw/tasks/modalities/texts/end-of-text.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { fileKinds } from '../folders/file-kinds.ts';
import { rejectSplitFolders } from '../folders/split-folders.ts';
import { type ListingPart, mergeListings } from '../merge-listings.ts';
import { type SplitFile, useSplitFiles } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { splitInName, splitsOfFiles } from '../shared/split-names.ts';
import { readMarkedFiles, readTextParts } from './text-parts.ts';

export const plainTexts: SampleFormat = {
  title: 'texts',
  async find(dataPath, options) {
    const { location, isFile } = dataPath;
    if (isFile && !isSampleFile(options.of, location)) return null;
    return {
      read: () => (isFile ? partsOf(location, dataPath, options) : readFolder(dataPath, options)),
      files: async () => (isFile ? [location] : (await listFolder(dataPath, options)).samples.files),
    };
  },
};

/**
 * Reads the texts of a folder. A single file is split into parts, because one sample cannot fill three splits. A small
 * number of files is split at their end-of-text tokens.
 */
async function readFolder(dataPath: DataPath, options: ReaderOptions): Promise<SampleListing> {
  const found = await listFolder(dataPath, options);
  const splits = splitTexts(found.samples);
  if (splits) return readSplits(splits, dataPath, options);
  for (const file of found.samples.files) options.ledger.useFile(file);
  const [only] = found.samples;
  if (found.samples.length > 1 || !only) {
    const texts = await readMarkedFiles(found.samples, { ...options, marks: documentSeparators(options.endMark) });
    return texts ? { ...texts, warnings: [...found.warnings, ...texts.warnings], areParts: true } : found;
  }
  const parts = await partsOf(only.file, dataPath, options);
  return { ...parts, warnings: [...found.warnings, ...parts.warnings] };
}

/** Returns the texts with their splits if all are named after one, such as train.txt and valid.txt; otherwise null. */
function splitTexts(samples: SampleList): SplitFile[] | null {
  const texts = [...samples].filter(({ id }) => !isMetadataFile(id));
  const splits = texts.every(({ id }) => splitInName(id)) && splitsOfFiles(texts.map(({ id }) => id));
  if (!splits || splits.size < texts.length) return null;
  return texts.map(({ id, file }) => ({ file, name: id, set: splits.get(id) }));
}

async function readSplits(
  files: readonly SplitFile[],
  dataPath: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  useSplitFiles(files, options.ledger);
  const parts: ListingPart[] = [];
  for (const { file, name, set } of files) {
    const listing = { ...(await partsOf(file, dataPath, options)), warnings: [] };
    parts.push({ name, set, listing, idOf: (id) => path.join(path.dirname(name), id) });
  }
  return mergeListings(dataPath.location, parts, dataPath.field);
}

async function partsOf(file: string, { field }: DataPath, options: SampleReadOptions): Promise<SampleListing> {
  const { encoding, written } = options;
  return {
    ...(await readTextParts({ file, field, encoding, written, marks: documentSeparators(options.endMark) })),
    areParts: true,
  };
}

async function listFolder(dataPath: DataPath, { of }: SampleReadOptions): Promise<SampleListing> {
  const { location: root, field } = dataPath;
  const found = [...(await dataPath.listing()).files];
  const files = found.filter((file) => isSampleFile(of, file));
  const samples = new SampleList(root);
  for (const file of files) samples.push({ id: file, file: path.join(root, file), label: '' });
  const folders = new Set(files.flatMap((file) => (file.includes('/') ? [file.slice(0, file.indexOf('/'))] : [])));
  rejectSplitFolders([...folders], samples.ids, { root, field });
  const others = found.filter((file) => !isSampleFile(of, file));
  if (files.length > 0) return { samples, warnings: [] };
  const what = others.length === 0 ? 'no file' : `no ${of.noun} (${fileKinds(others)})`;
  throw new ThawError(
    'DataInvalid',
    `${field}: ${root}: found ${what}; expected ${[...of.extensions].join(' ')} files`,
  );
}
