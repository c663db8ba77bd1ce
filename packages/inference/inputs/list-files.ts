// Expands paths and bucket addresses, in order, into samples: files, the contents of folders and tar shards, and the rows
// of tables. Missing files are reported, never silently dropped.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { framesAmong } from '@thaw/common/data/frames/frame-names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { InputLedger } from '@thaw/datasets/formats/accounting/input-ledger.ts';
import { unusedWarnings } from '@thaw/datasets/formats/accounting/unused-warnings.ts';
import { DataPath, isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { animatedClips } from '@thaw/datasets/formats/folders/animations.ts';
import { withFrameFolders } from '@thaw/datasets/formats/folders/frame-folders.ts';
import { missingWarnings } from '@thaw/datasets/formats/tables/missing.ts';
import { isTar, namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import { isMountedPath, kindOf, mountedAddress, withAddresses } from '@thaw/datasets/storage/mounts.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { type ListingResources, listPieces, type PieceOptions } from './list-pieces.ts';
import type { NamedFile } from './named-file.ts';

export interface UnreadableName {
  readonly name: string;
  /** Why the file is unreadable, phrased to follow its name: "does not exist". */
  readonly reason: string;
}

export interface ListedFiles {
  readonly files: readonly NamedFile[];
  readonly unreadable: readonly UnreadableName[];
}

export interface ListFilesOptions extends ListingResources {
  readonly cwd: string;
  /** Column names accepted in addition to the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** Whether each row contains a text pair. */
  readonly hasPairs?: boolean | undefined;
  /** Receives the paths of the samples, and of the files that describe them. */
  readonly listedFiles?: Set<string>;
  /** Called with each warning about a table's skipped rows and time ranges. */
  readonly warn?: (warning: string) => void;
}

/** Lists the files. Throws DataInvalid for an unreadable CSV/JSONL file. */
export async function listFiles(
  names: readonly string[],
  options: ListFilesOptions,
  of: SampleFiles,
): Promise<ListedFiles> {
  const files: NamedFile[] = [];
  const unreadable: UnreadableName[] = [];
  for (const name of names) {
    const found = await samplesNamed(name, options, of);
    if (typeof found === 'string') unreadable.push({ name, reason: found });
    else for (const one of found) files.push(one);
  }
  for (const { file } of files) options.listedFiles?.add(file);
  return { files, unreadable };
}

/** Returns the samples that one argument names, or the reason why there are none. */
async function samplesNamed(name: string, options: ListFilesOptions, of: SampleFiles): Promise<NamedFile[] | string> {
  const { buckets, cwd } = options;
  if (!buckets || !isBucketAddress(name)) return samplesAt(name, path.resolve(cwd, name), { ...options, of });
  const found = await buckets.mount(name, of, (location) => samplesAt(location, location, { ...options, of }));
  return typeof found === 'string'
    ? withAddresses(found)
    : found.map((one) => (isMountedPath(one.name) ? { ...one, name: mountedAddress(one.name) } : one));
}

type TableOptions = PieceOptions & Pick<ListFilesOptions, 'warn' | 'listedFiles'>;

async function samplesAt(name: string, file: string, options: TableOptions): Promise<NamedFile[] | string> {
  const { of } = options;
  const [extension, kind] = [path.extname(name).toLowerCase(), kindOf(file)];
  const readTable = () => samplesIn(file, name, { labels: 'none', ...options });
  if (kind && tableExtensions.has(extension) && (of.canBeInline || extension === '.parquet')) return readTable();
  if (kind === 'file' && !of.canBeInline && (tableExtensions.has(extension) || extension === '.txt')) {
    // A pattern such as photos/* also matches unrelated files, which must not stop the others.
    return readTable().catch((thrown: unknown) => {
      if (!(thrown instanceof ThawError) || thrown.code !== 'DataInvalid') throw thrown;
      return `cannot be read as a table of ${of.noun}s: ${thrown.message.replace(`${file}: `, '')}`;
    });
  }
  return namesTars(file) ? samplesInTars(file, name, options) : filesAt(name, file, options);
}

export const tableExtensions: ReadonlySet<string> = new Set(['.csv', '.tsv', '.json', '.jsonl', '.ndjson', '.parquet']);

/** Returns the samples that a table contains or references. Throws DataInvalid. */
export async function samplesIn(file: string, name: string, options: TableOptions): Promise<NamedFile[]> {
  const ledger = new InputLedger({ skipsRows: true });
  const { samples, column, warnings } = await listPieces(file, name, { ...options, ledger, ignoresSplits: true });
  for (const warning of withAddresses(missingWarnings(column))) options.warn?.(warning);
  for (const used of ledger.usedFiles) options.listedFiles?.add(used);
  // Labels are unused on purpose.
  const unused = new Set(withAddresses(unusedWarnings(ledger)));
  if (options.of.hasTimeRanges) for (const warning of warnings) if (!unused.has(warning)) options.warn?.(warning);
  return samples.map(({ id, file, piece, timeRange }) => ({
    name: id,
    file,
    ...(piece && { piece }),
    ...(timeRange && { timeRange }),
  }));
}

/**
 * Returns the samples of one or more tar archives, or a folder of them. Sample names are prefixed with the archive's
 * name.
 */
async function samplesInTars(file: string, name: string, options: PieceOptions): Promise<NamedFile[]> {
  const found = await samplesIn(file, name, { labels: 'none', ...options });
  // A brace pattern may span several folders.
  const folder = namesTars(file) ? path.dirname(`${name.split('{')[0]}…`) : name;
  return found.map((one) => ({ ...one, name: path.join(folder, one.name) }));
}

/** Returns the samples at a path, listing a folder as training does, or the reason why there are none. */
async function filesAt(name: string, file: string, options: PieceOptions): Promise<NamedFile[] | string> {
  const { of } = options;
  try {
    const kind = isMountedPath(file) ? kindOf(file) : await kindOnDisk(file);
    if (kind === 'file') return [{ name, file }];
    if (kind === null) return isMountedPath(file) ? 'does not exist' : 'is neither a file nor a folder';
    const listing = await new DataPath(file, {
      field: name,
      isFile: false,
      keepsLost: true,
      needsLabels: false,
    }).listing();
    const all = withFrameFolders(listing, of).files;
    const animations = new Set(await animatedClips(file, all, of));
    const files = Array.from(all).filter((entry) => isSampleFile(of, entry) || animations.has(entry));
    if (files.length === 0 && of.readsFrameFolders && framesAmong(all).length > 0)
      return [{ name: isMountedPath(file) ? `${name}/` : name, file: `${file}/` }];
    if (files.length === 0 && Array.from(all).some(isTar)) return await samplesInTars(file, name, options);
    if (files.length === 0) return `contains no ${of.noun} (${[...of.extensions].join(' ')})`;
    // path.join() would build each of a million paths from many small strings.
    const [shown, folder] = [mountedAddress(path.join(name, '_')).slice(0, -1), path.join(file, path.sep)];
    return files.map((entry) => ({ name: shown + entry, file: folder + entry }));
  } catch (thrown) {
    if (isMountedPath(file) && !(thrown instanceof ThawError && thrown.code === 'DataInvalid')) throw thrown;
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR' && code !== 'ENAMETOOLONG')
      return `cannot be read: ${message.replace(`${name}: `, '')}`;
    // People type the text itself where a file is expected.
    const isText = of.canBeInline && /\s/.test(name);
    return isText ? 'does not exist; to pass literal text, use a pipe: echo "…" | thaw predict OUT' : 'does not exist';
  }
}

/** Returns null for a pipe or a device. Throws I/O errors. */
async function kindOnDisk(file: string): Promise<'file' | 'folder' | null> {
  const found = await stat(file);
  return found.isFile() ? 'file' : found.isDirectory() ? 'folder' : null;
}
