// Validates the destination for labels: a new folder, or a new file for single-file formats. Corrected labels are never
// overwritten.

import { constants } from 'node:fs';
import { access, lstat, readdir } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';

/** The activity named in StorageFailed messages. */
export const doing = 'writing the labels';

/** Returns the destination, adding the extension of a single-file format. */
export function destinationPath(to: string, { extension = '' }: LabelWriter): string {
  if (/[/\\]$/.test(to) && extension !== '') return path.join(to, `labels${extension}`);
  return to.toLowerCase().endsWith(extension) ? to : `${to}${extension}`;
}

/**
 * Checks the destination before any computation. Throws OutputConflict if it exists and StorageFailed if it cannot be
 * created. `shown` is the path as the user typed it.
 */
export async function requireNew(destination: string, shown: string, { extension }: LabelWriter): Promise<void> {
  const parentFolder = path.dirname(destination);
  try {
    const existing = await lstat(destination).catch(() => null);
    const isEmpty = extension === undefined && existing?.isDirectory() && (await readdir(destination)).length === 0;
    if (existing && !isEmpty) {
      const expected = `expected a new ${extension === undefined ? 'folder' : 'file'}: corrected labels are never overwritten`;
      throw new ThawError('OutputConflict', `--to ${shown}: already exists; ${expected}`);
    }
    await makeFolder(parentFolder);
    await access(parentFolder, constants.W_OK);
  } catch (thrown) {
    throw storageFailed(thrown, parentFolder, doing);
  }
}
