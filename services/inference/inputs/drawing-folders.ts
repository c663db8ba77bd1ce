// Keeps the images of --draw and --masks out of a later command's inputs, if they are written below an input folder. A
// marker distinguishes such a folder from the user's own, whose masks may have the same names.

import { existsSync } from 'node:fs';
import { readdir, realpath, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import type { FolderListing } from '@thaw/datasets/storage/storage.ts';

const marker = '.thaw-drawings';

/** Marks the folder if it is empty and inside one of the inputs. All paths are absolute. Throws StorageFailed. */
export async function markDrawingFolder(folder: string, inputs: readonly string[]): Promise<void> {
  const fail = failStorage(folder, 'writing the predictions');
  if ((await readdir(folder).catch(fail)).length > 0) return;
  const parent = await realpath(path.dirname(folder));
  for (const input of inputs) {
    const real = await realpath(input).catch(() => input);
    if (!escapesFolder(path.relative(real, parent))) return writeFile(path.join(folder, marker), '').catch(fail);
  }
}

/** Removes the files of the marked subfolders from a local folder's listing. */
export function withoutDrawings(root: string, listing: FolderListing): FolderListing {
  const marked = new Set(listing.folders.filter((folder) => existsSync(path.join(root, folder, marker))));
  if (marked.size === 0) return listing;
  return { ...listing, files: Array.from(listing.files).filter((file) => !marked.has(path.dirname(file))) };
}
