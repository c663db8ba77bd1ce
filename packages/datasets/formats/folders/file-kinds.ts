// Describes the files of a folder that has no samples.

import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';

const kindsShownMax = 5;

/** Counts of files by extension, the most frequent first, such as "6 .HEIC, 1 without an extension". */
export function fileKinds(files: Iterable<string>): string {
  const kinds = new Map<string, { readonly shown: string; count: number }>();
  for (const file of files) {
    const extension = isFrameFolder(file) ? 'folders of frames' : path.extname(file);
    const kind = kinds.get(extension.toLowerCase()) ?? { shown: extension || 'without an extension', count: 0 };
    kind.count += 1;
    kinds.set(extension.toLowerCase(), kind);
  }
  const shown = [...kinds.values()].sort((a, b) => b.count - a.count).map(({ shown, count }) => `${count} ${shown}`);
  const more = shown.length - kindsShownMax;
  return more > 0 ? `${shown.slice(0, kindsShownMax).join(', ')} and ${more} other types` : shown.join(', ');
}

/** Returns the error for a dataset or class folder without samples. */
export function noClassesError(
  found: string,
  { root, field, of }: { readonly root: string; readonly field: string; readonly of: SampleFiles },
): ThawError {
  const skip = found.startsWith('no ') ? '; list other folders in data.ignore' : '';
  const frames = of.readsFrameFolders ? ' or folders of frames' : '';
  const expected = `expected one folder per class with ${[...of.extensions].join(' ')} files${frames}${skip}`;
  return new ThawError('DataInvalid', `${field}: ${root}: found ${found}; ${expected}`);
}
