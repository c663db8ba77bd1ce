// Divides the samples of a bucket that has a folder for each set, with folders of classes in it. It refuses and warns
// of the same things as on a disk, from the one listing of the bucket that was made already.

import { TextList } from '@thaw/common/data/columns.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { fileKinds, noClasses, passedOverWarnings } from '../formats/folders/passed-over.ts';
import { SampleList } from '../sample-list.ts';
import type { RemoteSamples } from './remote-listing.ts';

export interface BucketSets {
  /** The bucket's folder, as it is shown. */
  readonly root: string;
  /** The job's field, which error messages name. */
  readonly field: string;
  readonly of: SampleFiles;
  /** The folder of classes for each set. */
  readonly sets: ReadonlyMap<SplitName, string>;
  /** Paths of the files that are no samples. */
  readonly others: readonly string[];
}

/** Gives the samples in folders of sets their sets and classes, and leaves out all others. Throws DataInvalid. */
export function inSets(
  all: Omit<RemoteSamples, 'warnings'>,
  { root, field, of, sets, others }: BucketSets,
): RemoteSamples {
  const samples = new SampleList(root);
  const [bytes, looks, warnings]: [number[], TextList, string[]] = [[], new TextList(), []];
  for (const [set, folder] of sets) {
    const [before, filled, beside] = [samples.length, new Set<string>(), [] as string[]];
    let place = -1;
    for (const id of all.samples.ids) {
      place += 1;
      if (!id.startsWith(`${folder}/`)) continue;
      const label = classOf(id, folder);
      if (label === null) beside.push(id);
      else {
        samples.push({ id, file: `${root}/${id}`, label, set });
        bytes.push(all.bytes.at(place) as number);
        looks.push(all.looks.at(place) as string);
        filled.add(label);
      }
    }
    const left = others.filter((file) => file.startsWith(`${folder}/`) && classOf(file, folder) !== null);
    const empty = left.map((file) => classOf(file, folder) as string).find((label) => !filled.has(label));
    const where = { root: `${root}/${folder}`, field, of };
    if (empty !== undefined) {
      const kinds = fileKinds(left.filter((file) => classOf(file, folder) === empty));
      throw noClasses(`no ${of.noun} in "${empty}" (${kinds})`, where);
    }
    if (filled.size === 0) throw noClasses('no folder with files', where);
    warnings.push(...passedOverWarnings({ ...where, read: samples.length - before, others: left, beside }));
  }
  return { samples, bytes, looks, warnings };
}

/** The class of a file in a set's folder; null where it lies in that folder itself. */
function classOf(file: string, folder: string): string | null {
  const end = file.indexOf('/', folder.length + 1);
  return end < 0 ? null : file.slice(folder.length + 1, end);
}
