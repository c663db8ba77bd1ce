// Accounts for the files of a folder or bucket, whichever format reads it: a file is a sample, is declared by the
// reader, or is reported.

import path from 'node:path';
import { type Column, TextList } from '@thaw/common/data/columns.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import type { FolderListing } from '../../storage/storage.ts';
import type { InputLedger } from './input-ledger.ts';
import { isMetadataFile } from './metadata.ts';

/** Returns a listing without the files and folders in `data.ignore`. */
export function withoutIgnoredFiles(listing: FolderListing, ledger: InputLedger): FolderListing {
  const { ignore } = ledger;
  if (ignore.isEmpty) return listing;
  const files = new TextList();
  for (const file of listing.files) {
    const pattern = ignore.patternOf(file);
    if (pattern === undefined) files.push(file);
    else ledger.skip({ kind: 'file', name: pattern, location: file });
  }
  return { files, folders: listing.folders.filter((folder) => ignore.patternOf(`${folder}/`) === undefined) };
}

interface ReadFolder {
  /** The folder's absolute path or URL. */
  readonly root: string;
  /** All files, relative to the root. */
  readonly files: Column<string>;
  /** Absolute paths or URLs of the samples' files. */
  readonly samples: Column<string>;
}

/** Adds a folder's unused files to the ledger. Each is named by a glob that matches no file that is used. */
export function accountForFiles(folder: ReadFolder, ledger: InputLedger): void {
  const unused = unusedFiles(folder, ledger);
  const others = new Set<string>();
  for (const file of unused) {
    if (isMetadataFile(file))
      ledger.skip({ kind: 'file', name: path.basename(file), location: file, isMetadata: true });
    else others.add(file);
  }
  if (others.size === 0) return;
  const usedGlobs = new Set<string>();
  let [lastFolder, lastExtension] = ['', ''];
  for (const file of folder.files) {
    const [parent, extension] = [path.dirname(file), path.extname(file)];
    if ((parent === lastFolder && extension === lastExtension) || unused.has(file)) continue;
    [lastFolder, lastExtension] = [parent, extension];
    for (const glob of globsOf(file)) usedGlobs.add(glob);
  }
  for (const file of others) ledger.unclaimedFiles.add(file);
  const groups = groupBy(others, (file) => globsOf(file).find((one) => !usedGlobs.has(one)) ?? file);
  for (const [glob, { 0: location = '', length: count }] of groups)
    ledger.skip({ kind: 'file', name: count === 1 ? location : glob, location, count });
}

function unusedFiles({ root, files, samples }: ReadFolder, ledger: InputLedger): Set<string> {
  const prefix = root.endsWith('/') ? root : `${root}/`;
  const unused = new Set<string>();
  // Most formats list samples in the order of the files, so one pass matches them without a set of all paths.
  let next = 0;
  for (const file of files) {
    if (prefix + file === samples.at(next)) next += 1;
    else if (!ledger.isUsed(prefix + file)) unused.add(file);
  }
  for (; next < samples.length && unused.size > 0; next++) {
    const file = samples.at(next) as string;
    if (file.startsWith(prefix)) unused.delete(file.slice(prefix.length));
  }
  return unused;
}

/** Returns globs that match a file, in order of preference: its folders, then its extension. */
function globsOf(file: string): string[] {
  const parents = file.split('/').slice(0, -1);
  const folders = parents.map((_, depth) => `${parents.slice(0, depth + 1).join('/')}/**`);
  const extension = path.extname(file);
  return extension === '' ? folders : [...folders, `**${extension}`, [...parents, `*${extension}`].join('/')];
}
