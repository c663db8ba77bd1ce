// Expands the arguments of `thaw predict`, in order, into samples: files, the contents of folders, and the texts in
// CSV/JSONL files. Missing files are reported, never silently dropped.

import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { framesAmong } from '@thaw/common/data/frames/frame-names.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { DataPath, isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { animatedClips } from '@thaw/datasets/formats/folders/animations.ts';
import { withFrameFolders } from '@thaw/datasets/formats/folders/frame-folders.ts';
import { isTar, namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import type { Piece } from '../process/messages.ts';
import type { BucketAccess, DownloadableFile } from './bucket-files.ts';
import { listPieces, type PieceOptions } from './list-pieces.ts';

/** The argument for stdin, also used as the name of the sample read from it. */
export const fromStdin = '-';

export interface NamedFile extends Pick<DownloadableFile, 'download'> {
  /** The file's name as the user would write it. */
  readonly name: string;
  /** The file's path; absolute. */
  readonly file: string;
  /** The sample's byte range, if it comes from a table or tar archive. */
  readonly piece?: Piece;
}

export interface UnreadableName {
  readonly name: string;
  /** Why the file is unreadable, phrased to follow its name: "does not exist". */
  readonly reason: string;
}

export interface ListedFiles {
  readonly files: readonly NamedFile[];
  readonly unreadable: readonly UnreadableName[];
}

export interface ListFilesOptions {
  readonly cwd: string;
  readonly cacheDirectory: string;
  /** Column names accepted in addition to the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** Whether each row contains a text pair. */
  readonly hasPairs?: boolean | undefined;
  /** Set by callers that download samples from s3:// addresses. */
  readonly bucket?: BucketAccess;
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
  return { files, unreadable };
}

/** Returns the samples that one argument names, or the reason why there are none. */
async function samplesNamed(
  name: string,
  { bucket, ...options }: ListFilesOptions,
  of: SampleFiles,
): Promise<NamedFile[] | string> {
  // Imported lazily, so that local files are read sooner.
  if (bucket && name.startsWith('s3://')) return (await import('./bucket-files.ts')).filesInBucket(name, of, bucket);
  if (bucket && name.startsWith('gs://'))
    return `cannot be read; ${(await import('@thaw/common/schema/fields.ts')).googleStorageRemedy(name)}`;
  const file = path.resolve(options.cwd, name);
  const isTable =
    (of.canBeInline || /\.parquet$/i.test(name)) &&
    tableExtensions.has(path.extname(name).toLowerCase()) &&
    existsSync(file);
  if (isTable) return samplesIn(file, name, { labels: 'none', of, ...options });
  return namesTars(file) ? samplesInTars(file, name, { of, ...options }) : filesAt(name, file, { of, ...options });
}

export const tableExtensions: ReadonlySet<string> = new Set(['.csv', '.tsv', '.json', '.jsonl', '.ndjson', '.parquet']);

/** Returns the samples that a table contains or references. Throws DataInvalid. */
export async function samplesIn(file: string, name: string, options: PieceOptions): Promise<NamedFile[]> {
  const { samples } = await listPieces(file, name, options);
  return samples.map(({ id, file, piece }) => ({ name: id, file, ...(piece && { piece }) }));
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
    const found = await stat(file);
    if (found.isFile()) return [{ name, file }];
    if (!found.isDirectory()) return 'is neither a file nor a folder';
    const listing = await new DataPath(file, { field: name, isFile: false, keepsLost: true }).listing();
    const all = withFrameFolders(listing, of).files;
    const animations = new Set(await animatedClips(file, all, of));
    const files = Array.from(all).filter((entry) => isSampleFile(of, entry) || animations.has(entry));
    if (files.length === 0 && of.readsFrameFolders && framesAmong(all).length > 0) return [{ name, file: `${file}/` }];
    if (files.length === 0 && Array.from(all).some(isTar)) return await samplesInTars(file, name, options);
    if (files.length === 0) return `contains no ${of.noun} (${[...of.extensions].join(' ')})`;
    return files.map((entry) => ({ name: path.join(name, entry), file: path.join(file, entry) }));
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR' && code !== 'ENAMETOOLONG')
      return `cannot be read: ${message.replace(`${name}: `, '')}`;
    // People type the text itself where a file is expected.
    const isText = of.canBeInline && /\s/.test(name);
    return isText ? 'does not exist; to pass literal text, use a pipe: echo "…" | thaw predict OUT' : 'does not exist';
  }
}
