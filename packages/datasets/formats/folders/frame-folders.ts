// Lists each folder of extracted frames as one clip, for video tasks.

import { TextList } from '@thaw/common/data/columns.ts';
import { isFrameFolder, listFrames } from '@thaw/common/data/frames/frame-folder.ts';
import { framesAmong, parseFrameName } from '@thaw/common/data/frames/frame-names.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { FolderListing } from '../../storage/storage.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { isSampleFile } from '../data-path.ts';
import { parentOf } from '../shared/path-parts.ts';

/**
 * Returns the listing with one entry, such as `wave/take1/`, in place of each folder of frames. The listing is unchanged
 * if the modality does not read frames, or if there are video files: frames next to videos are usually copies.
 */
export function withFrameFolders(
  listing: FolderListing,
  of: Pick<SampleFiles, 'extensions' | 'readsFrameFolders'>,
  ledger?: InputLedger,
): FolderListing {
  if (!of.readsFrameFolders) return listing;
  for (const file of listing.files) if (isSampleFile(of, file)) return listing;
  const parents = new Set(listing.folders.map(parentOf));
  const files = new TextList();
  const clips = new Set<string>();
  for (const { folder, names } of foldersIn(listing.files)) {
    const frames = folder === '' || parents.has(folder) ? [] : framesAmong(names);
    const pattern = frames[0]?.pattern;
    if (pattern !== undefined) {
      files.push(folder);
      clips.add(folder);
    }
    for (const name of frames.length === names.length ? [] : names) {
      const other = pattern === undefined ? undefined : parseFrameName(name)?.pattern;
      if (other === undefined) files.push(folder + name);
      else if (other !== pattern) ledger?.skip({ kind: 'file', name: `**/${other}`, location: folder + name });
    }
  }
  return { files, folders: listing.folders.filter((folder) => !clips.has(`${folder}/`)) };
}

/** Replaces each folder of frames among the paths by its frames. */
export async function withFrameFiles(paths: Iterable<string>): Promise<string[]> {
  const files: string[] = [];
  for (const one of paths) for (const file of isFrameFolder(one) ? await listFrames(one) : [one]) files.push(file);
  return files;
}

/** Groups consecutive paths by their folder. */
export function* foldersIn(files: Iterable<string>): Generator<{ readonly folder: string; readonly names: string[] }> {
  let current = { folder: '', names: [] as string[] };
  for (const file of files) {
    const folder = parentOf(file);
    if (folder !== current.folder) {
      if (current.names.length > 0) yield current;
      current = { folder, names: [] };
    }
    current.names.push(file.slice(folder.length));
  }
  if (current.names.length > 0) yield current;
}
