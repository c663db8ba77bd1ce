// Checks the names that a class list gives to class codes against the samples' paths. Lists count from 0 or from 1, and
// codes that count the other way would give each sample the name of a neighboring class.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleList } from '../../sample-list.ts';
import { looseKey } from '../shared/file-spellings.ts';
import { folderNameOf } from './media-index.ts';

interface AppliedList {
  /** The class list's path, and all names in it. */
  readonly file: string;
  readonly names: Iterable<string | undefined>;
  /** The dataset's folder, whose own name is no evidence. */
  readonly root: string;
}

/** Fewer samples may have been relabeled on purpose. */
const samplesMin = 3;

/** Throws DataInvalid if the samples whose paths name one listed class have all been given other names. */
export function rejectShiftedClasses(samples: SampleList, { file, names, root }: AppliedList): void {
  const keyOf = (name: string): string => looseKey(name).replace(/[\s_-]/g, '');
  const listed = new Set(Array.from(names, (name) => keyOf(name ?? '')).filter((key) => /\D/.test(key)));
  const agreeing = new Set<string>();
  const differing = new Map<string, { readonly location: string; readonly label: string; count: number }>();
  for (const sample of samples) {
    const location = sample.offset === undefined ? sample.file.replace(path.join(root, path.sep), '') : sample.id;
    // File names such as jump_07.mp4 and v_Jump_g01_c01.avi start with the class.
    const [, start = ''] = /^(?:v_)?(\D*?)(?:_g)?\d/.exec(path.basename(location)) ?? [];
    const named = [folderNameOf(location), start].map(keyOf).find((key) => listed.has(key));
    if (named === undefined || sample.label === '') continue;
    if (named === keyOf(sample.label)) agreeing.add(named);
    else differing.set(named, { location, label: sample.label, count: 1 + (differing.get(named)?.count ?? 0) });
  }
  for (const [named, { location, label, count }] of differing) {
    if (agreeing.has(named) || (count < samplesMin && agreeing.size > 0)) continue;
    const found = `the class code of ${location} stands for "${label}", but its path names another class of this list`;
    const remedy = 'check whether both count from 0 or from 1, and renumber the list or remove it';
    throw new ThawError('DataInvalid', `${file}: ${found}; ${remedy}`);
  }
}
