// Reads samples from tar shards without extracting them: each sample is a byte range of its tar.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { SampleListing } from '../../sample-list.ts';
import { storageOf } from '../../storage/mounts.ts';
import { type ClassList, findClassList, isClassList } from '../annotations/classes/class-list.ts';
import { type DataPath, isSampleFile } from '../data-path.ts';
import { findDatasetCard } from '../records/dataset-card.ts';
import type { Encoding } from '../records/read-text.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { splitsOfFiles } from '../shared/split-names.ts';
import { listTars } from './tar-dataset.ts';
import { type TarSource, tarAccess } from './tar-index-cache.ts';
import { compressedRemedy, tarMembers } from './tar-members.ts';
import { isCompressedTar, isTar } from './tar-names.ts';

export const tarShards: SampleFormat = {
  title: 'tar shards',
  async find(dataPath, options) {
    const found = await tarsAt(dataPath, options.of);
    if (!found) return null;
    return {
      hasColumns: true,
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
  // Next to shards that are named after splits, a subfolder such as old/ is reported as unused.
  const splits = splitsOfFiles(tars) ?? new Map();
  const hasSplits = new Set(splits.values()).size > 1;
  const isStray = (tar: string): boolean => hasSplits && !splits.has(tar) && tar.includes('/');
  const strays = new Set(tars.filter(isStray));
  const shards = tars.filter((tar) => !strays.has(tar));
  return tars.length === 0 ? null : { root, tars: shards, otherFiles: [...otherFiles, ...strays] };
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

async function readTars(
  { root, tars, otherFiles }: FoundTars,
  { field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { labels } = options;
  const hasLabels = !labelRules(labels).isUnlabeled;
  const { concurrency } = tarAccess[storageOf(root).isRemote ? 'remote' : 'local'];
  const open = (name: string) => tarAt(path.join(root, name), field);
  const classes = labelRules(labels).stored === 'class' ? await classListOf(root, otherFiles, options) : null;
  return listTars({ ...options, field, root, names: tars, otherFiles, hasLabels, classes, concurrency, open });
}

/** Returns the class list next to the tars, or else the only one in the dataset card. */
async function classListOf(root: string, files: readonly string[], { encoding }: Encoding): Promise<ClassList | null> {
  // In a bucket, tars that a pattern names use the class list next to them. On a disk, that would
  // change the classes of existing jobs.
  const storage = storageOf(root);
  const siblings = storage.isRemote ? (storage.entriesOf(root) ?? []).map(({ name }) => name) : [];
  const list = await findClassList({ root, encoding, files: files.length > 0 ? files : siblings });
  const card = list ? null : await findDatasetCard(root);
  const [names, ...others] = card?.columns.values() ?? [];
  return card && Array.isArray(names) && others.length === 0 ? { file: card.file, names } : list;
}

async function tarAt(file: string, field: string): Promise<TarSource> {
  const storage = storageOf(file);
  const { bytes, stamp } = await storage.stat(file).catch((cause: NodeJS.ErrnoException) => {
    throw new ThawError('SourceNotFound', `${field}: ${file} cannot be read (${cause.code})`, { cause });
  });
  const { steps } = tarAccess[storage.isRemote ? 'remote' : 'local'];
  return { stamp, use: (work) => storage.withRanges(file, (read) => work({ shown: file, bytes, steps, read })) };
}
