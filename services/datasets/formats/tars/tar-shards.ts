// Reads samples from local tar shards without extracting them: each sample is a byte range of its tar.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { withReader } from '@thaw/common/modalities/read-content.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { SampleListing } from '../../sample-list.ts';
import { type ClassList, findClassList, isClassList } from '../annotations/classes/class-list.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { findDatasetCard } from '../records/dataset-card.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { listTars } from './tar-dataset.ts';
import type { TarSource } from './tar-index-cache.ts';
import { compressedRemedy, tarMembers } from './tar-members.ts';
import { isCompressedTar, isTar } from './tar-names.ts';

export const tarShards: SampleFormat = {
  title: 'tar shards',
  async find(dataPath, options) {
    const found = await tarsAt(dataPath, options.of);
    if (!found) return null;
    return {
      read: () => readTars(found, dataPath, options),
      files: async () =>
        [...found.tars, ...found.otherFiles.filter(isClassList)].map((file) => path.join(found.root, file)),
    };
  },
};

export interface FoundTars {
  readonly root: string;
  /** Paths below the root, in byte order. */
  readonly tars: readonly string[];
  /** The other files under the root. */
  readonly otherFiles: readonly string[];
}

/** Whether a text file is dataset metadata instead of a sample. */
const isMetadataFile = (file: string): boolean => isClassList(file) || /^(readme|license)\b/i.test(path.basename(file));

/**
 * Returns the tars at a path; null if there are none, or if extracted samples are next to them. Throws DataInvalid for
 * compressed tars.
 */
export async function tarsAt(dataPath: DataPath, of: Pick<SampleFiles, 'extensions'>): Promise<FoundTars | null> {
  const { location, isFile, field } = dataPath;
  const root = isFile ? path.dirname(location) : location;
  const files = isFile ? [path.basename(location)] : (await dataPath.listing()).files;
  const [tars, otherFiles]: [string[], string[]] = [[], []];
  for (const file of files) {
    if (isSampleFile(of, file) && !isMetadataFile(file)) return null;
    (isTar(file) ? tars : otherFiles).push(file);
  }
  const compressed = otherFiles.find(isCompressedTar);
  if (compressed !== undefined) {
    throw new ThawError('DataInvalid', `${field}: found ${path.join(root, compressed)}; ${compressedRemedy}`);
  }
  return tars.length === 0 ? null : { root, tars, otherFiles };
}

/** Returns the member names of the first tar at a path; null if there is no tar. Throws DataInvalid. */
export async function firstTarMembers(
  dataPath: DataPath,
  of: Pick<SampleFiles, 'extensions'>,
): Promise<string[] | null> {
  const found = await tarsAt(dataPath, of);
  if (!found) return null;
  const names: string[] = [];
  const { use } = await tarAt(path.join(found.root, found.tars[0] as string), dataPath.field);
  await use(async (tar) => {
    for await (const { name } of tarMembers(tar)) names.push(name);
  });
  return names;
}

/** Number of tars whose headers are read at once. */
const concurrency = 8;

async function readTars(
  { root, tars, otherFiles }: FoundTars,
  { field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { labels } = options;
  const hasLabels = !labelRules(labels).isUnlabeled;
  const open = (name: string) => tarAt(path.join(root, name), field);
  const classes = labelRules(labels).stored === 'class' ? await classListOf(root, otherFiles) : null;
  return listTars({ ...options, field, root, names: tars, otherFiles, hasLabels, classes, concurrency, open });
}

/** Returns the class list next to the tars, or else the only one in the dataset card. */
async function classListOf(root: string, files: readonly string[]): Promise<ClassList | null> {
  const list = await findClassList({ root, files });
  const card = list ? null : await findDatasetCard(root);
  const [names, ...others] = card?.columns.values() ?? [];
  return card && Array.isArray(names) && others.length === 0 ? { file: card.file, names } : list;
}

/** Read-ahead sizes for a local disk, where a few kilobytes cost as much as a few bytes. */
const steps = { long: 2 ** 16, short: 2 ** 12 };
/** Minimum age of a file for its timestamps to reveal a further change. */
const settledMilliseconds = 2000;

async function tarAt(file: string, field: string): Promise<TarSource> {
  const { ino, size, mtimeMs, ctimeMs } = await stat(file).catch((cause: NodeJS.ErrnoException) => {
    throw new ThawError('SourceNotFound', `${field}: ${file} cannot be read (${cause.code})`, { cause });
  });
  const isSettled = systemClock.wall() - Math.max(mtimeMs, ctimeMs) > settledMilliseconds;
  return {
    stamp: isSettled ? [file, ino, size, mtimeMs, ctimeMs].join(' ') : null,
    use: (work) => withReader(file, (read) => work({ shown: file, bytes: size, steps, read })),
  };
}
