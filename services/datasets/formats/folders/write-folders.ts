// Writes predictions as one folder per class, so that users can correct a label by moving the file.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';

export const folderWriter: LabelWriter = {
  name: 'folders',
  of: 'classes',
  copyTo: (sample) => `${folderNamed(labelOf(sample, 'classes').name)}/${sample.name}`,
  write: () => [],
};

/** Throws NotSupported if the class name is not a valid folder name. */
function folderNamed(name: string): string {
  if (!/[/\\\0]|^\.{0,2}$/.test(name)) return name;
  const expected = 'expected a name without / or \\, or use --as csv';
  throw new ThawError('NotSupported', `--as folders: the class "${name}" is not a valid folder name; ${expected}`);
}
