// Lists the files that `thaw predict` was given: samples as they are named, folders with every sample in them, in the
// order of the arguments, and the texts of lists. Files that are not there are listed too, never dropped.

import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { isFileOf, ListedPlace } from '@thaw/datasets/formats/listed-place.ts';
import { isTar, namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import type { Piece } from '@thaw/trainer/inference/messages.ts';
import { listPieces, type PieceOptions } from './list-pieces.ts';

/** The argument that stands for stdin, which is also the name of what came that way. */
export const fromStdin = '-';

export interface NamedFile {
  /** The file's name as the user would write it. */
  readonly name: string;
  /** The file's path; absolute. */
  readonly file: string;
  /** The part of the file that the sample is, where it stands in a list. */
  readonly piece?: Piece;
}

export interface UnreadableName {
  readonly name: string;
  /** Why the file cannot be read, in words that follow its name: "does not exist". */
  readonly reason: string;
}

export interface ListedFiles {
  readonly files: readonly NamedFile[];
  readonly unreadable: readonly UnreadableName[];
}

export interface Place {
  readonly cwd: string;
  readonly cacheDirectory: string;
  /** Names that the columns of lists may have beside the usual ones. */
  readonly columns?: ColumnNames | undefined;
  /** Whether lists have two texts in each row, which the model judges together. */
  readonly hasPairs?: boolean | undefined;
}

/** Lists the files. Throws DataInvalid for a list that cannot be read. */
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

/** The samples that stand in a list, or are named there. Throws DataInvalid. */
export async function samplesIn(file: string, name: string, wishes: PieceOptions): Promise<NamedFile[]> {
  const { samples } = await listPieces(file, name, wishes);
  return samples.map(({ id, file, piece }) => ({ name: id, file, ...(piece && { piece }) }));
}

/** The samples in a tar, in several, or in those of a folder, each by its name behind that of its tar. */
async function samplesInTars(file: string, name: string, wishes: PieceOptions): Promise<NamedFile[]> {
  const found = await samplesIn(file, name, { labels: 'none', ...wishes });
  // Braces may stand for parts of several folders.
  const folder = namesTars(file) ? path.dirname(`${name.split('{')[0]}…`) : name;
  return found.map((one) => ({ ...one, name: path.join(folder, one.name) }));
}

/** The files at one place, those of a folder as training finds them, or in words why there are none. */
async function filesAt(name: string, file: string, wishes: PieceOptions): Promise<NamedFile[] | string> {
  const { of } = wishes;
  try {
    const found = await stat(file);
    if (found.isFile()) return [{ name, file }];
    if (!found.isDirectory()) return 'is neither a file nor a folder';
    const { files: all } = await new ListedPlace(file, { field: name, isFile: false, keepsLost: true }).listing();
    const files = Array.from(all).filter((entry) => isFileOf(of, entry));
    if (files.length === 0 && Array.from(all).some(isTar)) return await samplesInTars(file, name, wishes);
    if (files.length === 0) return `holds no ${of.noun} (${[...of.extensions].join(' ')})`;
    return files.map((entry) => ({ name: path.join(name, entry), file: path.join(file, entry) }));
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR' && code !== 'ENAMETOOLONG')
      return `cannot be read: ${message.replace(`${name}: `, '')}`;
    // People type the text itself where a file is expected.
    const isText = of.standsInLists && /\s/.test(name);
    return isText ? 'does not exist; a text itself comes by a pipe: echo "…" | thaw predict OUT' : 'does not exist';
  }
}
