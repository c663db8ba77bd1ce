// Expands the arguments of `thaw predict`, in order, into samples: files, the contents of folders, and the texts in
// CSV/JSONL files. Missing files are reported, never silently dropped.

import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { isFileOf, ListedPlace } from '@thaw/datasets/formats/listed-place.ts';
import { isTar, namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import type { Piece } from '@thaw/trainer/inference/messages.ts';
import { listPieces, type PieceOptions } from './list-pieces.ts';

/** The argument for stdin, also used as the name of the sample read from it. */
export const fromStdin = '-';

export interface NamedFile {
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

export interface Place {
  readonly cwd: string;
  readonly cacheDirectory: string;
  /** Column names accepted in addition to the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** Whether each row contains a text pair. */
  readonly hasPairs?: boolean | undefined;
}

/** Lists the files. Throws DataInvalid for an unreadable CSV/JSONL file. */
export async function listFiles(names: readonly string[], place: Place, of: SampleFiles): Promise<ListedFiles> {
  const files: NamedFile[] = [];
  const unreadable: UnreadableName[] = [];
  for (const name of names) {
    const file = path.resolve(place.cwd, name);
    const isList = of.standsInLists && listExtensions.has(path.extname(name).toLowerCase()) && existsSync(file);
    const found = isList
      ? await samplesIn(file, name, { labels: 'none', of, ...place })
      : namesTars(file)
        ? await samplesInTars(file, name, { of, ...place })
        : await filesAt(name, file, { of, ...place });
    if (typeof found === 'string') unreadable.push({ name, reason: found });
    else for (const one of found) files.push(one);
  }
  return { files, unreadable };
}

export const listExtensions: ReadonlySet<string> = new Set(['.csv', '.tsv', '.json', '.jsonl', '.ndjson']);

/** Returns the samples that a table contains or references. Throws DataInvalid. */
export async function samplesIn(file: string, name: string, wishes: PieceOptions): Promise<NamedFile[]> {
  const { samples } = await listPieces(file, name, wishes);
  return samples.map(({ id, file, piece }) => ({ name: id, file, ...(piece && { piece }) }));
}

/**
 * Returns the samples of one or more tar archives, or a folder of them. Sample names are prefixed with the archive's
 * name.
 */
async function samplesInTars(file: string, name: string, wishes: PieceOptions): Promise<NamedFile[]> {
  const found = await samplesIn(file, name, { labels: 'none', ...wishes });
  // A brace pattern may span several folders.
  const folder = namesTars(file) ? path.dirname(`${name.split('{')[0]}…`) : name;
  return found.map((one) => ({ ...one, name: path.join(folder, one.name) }));
}

/** Returns the samples at a path, listing a folder as training does, or the reason why there are none. */
async function filesAt(name: string, file: string, wishes: PieceOptions): Promise<NamedFile[] | string> {
  const { of } = wishes;
  try {
    const found = await stat(file);
    if (found.isFile()) return [{ name, file }];
    if (!found.isDirectory()) return 'is neither a file nor a folder';
    const { files: all } = await new ListedPlace(file, { field: name, isFile: false, keepsLost: true }).listing();
    const files = Array.from(all).filter((entry) => isFileOf(of, entry));
    if (files.length === 0 && Array.from(all).some(isTar)) return await samplesInTars(file, name, wishes);
    if (files.length === 0) return `contains no ${of.noun} (${[...of.extensions].join(' ')})`;
    return files.map((entry) => ({ name: path.join(name, entry), file: path.join(file, entry) }));
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR' && code !== 'ENAMETOOLONG')
      return `cannot be read: ${message.replace(`${name}: `, '')}`;
    // People type the text itself where a file is expected.
    const isText = of.standsInLists && /\s/.test(name);
    return isText ? 'does not exist; to pass literal text, use a pipe: echo "…" | thaw predict OUT' : 'does not exist';
  }
}
