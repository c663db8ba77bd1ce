// Merges the indexes of a dataset's tars into one sample list with labels. Tar names can define the splits.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import type { ClassList } from '../annotations/classes/class-list.ts';
import { skippedFileWarnings } from '../folders/skipped-files.ts';
import { splitInName } from '../shared/split-names.ts';
import type { TarOptions, TarSamples } from './tar-samples.ts';

/** One tar of the dataset, with its samples. */
export interface ReadTar extends TarSamples {
  /** Path below the root. */
  readonly name: string;
}

export interface TarDataset extends Pick<TarOptions, 'of' | 'hasLabels'> {
  /** The job field to name in errors. */
  readonly field: string;
  /** The folder or URL that contains the tars. */
  readonly root: string;
  /** Names of all tars, from which splits are inferred. */
  readonly names: readonly string[];
  /** Class names by index, if a file next to the tars lists them. */
  readonly classes: ClassList | null;
}

/** Lists the samples of all tars, which must arrive in name order. Throws DataInvalid. */
export async function listTars(tars: AsyncIterable<ReadTar>, about: TarDataset): Promise<SampleListing> {
  const { field, root, names, of, hasLabels } = about;
  const samples = new SampleList(root);
  const sets = splitsOf(names, about);
  const [others, links]: [string[], string[]] = [[], []];
  let first: ReadTar | undefined;
  for await (const tar of tars) {
    const { name, labelledBy } = tar;
    if (tar.samples.length > 0 && labelledBy !== undefined) first ??= tar;
    if (first && labelledBy !== undefined && labelledBy !== first.labelledBy) {
      const found = `${name} has its labels in ${labelledBy}, but ${first.name} in ${first.labelledBy}`;
      throw new ThawError('DataInvalid', `${field}: ${root}: ${found}; choose with data.columns: {label: EXTENSION}`);
    }
    const set = sets.get(name);
    const file = root.endsWith('/') ? root + name : `${root}/${name}`;
    for (const [inside, offset, bytes, label] of tar.samples) {
      const id = `${name}/${inside}`;
      if (label === undefined && hasLabels) samples.lacking.push({ id, column: 'label' });
      else samples.push({ id, file, label: label ?? '', offset, bytes, ...(set && { set }) });
    }
    for (const one of tar.others) others.push(`${name}/${one}`);
    for (const one of tar.links) links.push(`${name}/${one}`);
  }
  if (samples.length === 0) throw nothingFound(samples, { ...about, others });
  const warnings = skippedFileWarnings({ root, of, read: samples.length, others, topLevel: [] });
  if (links.length > 0) {
    const left = `skipped ${plural(links.length, 'link')} in the tars, such as ${links[0]}`;
    warnings.push(`${left}; to store the files themselves, run tar with --dereference --hard-dereference`);
  }
  if (about.classes) nameClasses(samples, about.classes);
  return { samples, warnings };
}

function nothingFound(
  { lacking: [first] }: SampleList,
  { field, root, of, others }: TarDataset & { others: string[] },
) {
  const found = first ? `no labels, for example for ${first.id}` : `no ${of.noun} in its tars`;
  const otherFiles = others.length > 0 ? `, only files such as ${others[0]}` : '';
  const expected = first
    ? 'expected a .cls, .txt or .json file with the name of each sample, or data.columns: {label: EXTENSION}'
    : `expected ${[...of.extensions].join(' ')} files`;
  return new ThawError('DataInvalid', `${field}: ${root}: found ${found}${otherFiles}; ${expected}`);
}

/**
 * Infers each tar's split from its name, such as train-000.tar or val/000.tar; empty if fewer than two splits occur.
 */
function splitsOf(names: readonly string[], { field, root }: TarDataset): ReadonlyMap<string, SplitName> {
  const sets = new Map<string, SplitName>();
  for (const name of names) {
    const set = name
      .split('/')
      .map((part) => splitInName(part))
      .find((found) => found !== undefined);
    if (set) sets.set(name, set);
  }
  if (new Set(sets.values()).size < 2) return new Map();
  const left = names.find((name) => !sets.has(name));
  if (left === undefined) return sets;
  const found = `${left} has no split in its name, unlike ${[...sets.keys()][0]}`;
  throw new ThawError('DataInvalid', `${field}: ${root}: ${found}; expected train, val or test in every name`);
}

/** Replaces numeric labels with their names from the class list. */
function nameClasses(samples: SampleList, { file, names }: ClassList): void {
  if (!samples.labels.every((label) => /^\d+$/.test(label))) return;
  samples.rename((label) => {
    const name = names[Number(label)];
    if (name !== undefined && name !== '') return name;
    const found = `found class ${label} in ${samples.locationOf(label)}, for which ${file} has no name`;
    throw new ThawError('DataInvalid', `${found}; expected ${Number(label) + 1} names or more, the first for class 0`);
  });
}
