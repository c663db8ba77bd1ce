// Resolves the paths in a local table of samples. They are relative to the table's folder, unless none of the first
// rows' files is there: then the files are searched in its subfolders.

import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { FilesOnDisk } from '../shared/files-on-disk.ts';
import { FileFinder } from '../shared/find-file.ts';
import { splitInName } from '../shared/split-names.ts';
import { firstRows } from './table-rows.ts';

const probedRows = 20;

export interface ListedFiles {
  /** Returns the absolute path as it is spelled on disk; null if the file is missing. */
  find(listed: string): string | null;
  /** Where files were looked for, as a phrase to follow "searched". */
  readonly searched: string;
}

/** `listed` returns the paths in the table `file`. */
export function listedFiles(
  file: string,
  listed: () => Iterable<string>,
  { of, dataRules }: SampleReadOptions,
): ListedFiles {
  const root = path.dirname(file);
  const onDisk = new FilesOnDisk(isReadBy(3, dataRules) ? undefined : of.extensions);
  const at = (name: string): string | null => {
    const written = path.resolve(root, name);
    // A folder that cannot be listed may still have the file.
    return onDisk.find(written) ?? (existsSync(written) ? written : null);
  };
  const find = (name: string) => at(name) ?? (name.includes('\\') ? at(name.replaceAll('\\', '/')) : null);
  if (isReadBy(4, dataRules) || firstRows(listed(), probedRows).some(find)) return { find, searched: root };
  // train.csv refers to train_images/1.jpg, and never to test_images/1.jpg or masks/1.jpg.
  const split = splitInName(path.basename(file));
  const names = readdirSync(root).sort();
  const likely = [
    ...names.filter((name) => split && splitInName(name) === split),
    ...names.filter((name) => /^(images?|imgs?|videos?)$/i.test(name)),
  ];
  const probed = firstRows(listed(), probedRows);
  const own = likely.find((name) => probed.some((one) => find(path.join(name, one))));
  const below = path.join(root, own ?? '');
  return new FileFinder({ folders: [below], below, extensions: of.extensions, listed });
}
