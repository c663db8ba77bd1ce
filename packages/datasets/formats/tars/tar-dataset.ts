// Merges the indexes of a dataset's tars into one sample list with labels. Tar names can define the splits.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { pMapIterable } from 'p-map';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import type { SkippedInput } from '../accounting/input-ledger.ts';
import { shardGapWarnings } from '../accounting/shard-gaps.ts';
import type { ClassList } from '../annotations/classes/class-list.ts';
import { rejectShiftedClasses } from '../joins/shifted-classes.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { filterSamples } from '../shared/filter-samples.ts';
import { isMinusOne, isMinusOneUnlabeled, skipMinusOne } from '../shared/minus-one.ts';
import { skipFiles } from '../shared/skip-files.ts';
import { splitFilesText, splitNamed, splitsOfFiles } from '../shared/split-names.ts';
import { isUnlabeledName, unlabeledRemedy } from '../shared/unlabeled-names.ts';
import { isCoarserThanNames, namedGroup } from './tar-groups.ts';
import { type TarSource, tarReader } from './tar-index-cache.ts';
import { areCaptions } from './tar-labels.ts';
import type { TarOptions, TarSamples } from './tar-samples.ts';

/** One tar of the dataset, with its samples. */
interface ReadTar extends TarSamples {
  /** Path below the root. */
  readonly name: string;
}

export interface TarDataset
  extends TarOptions,
    Pick<ReaderOptions, 'labels' | 'modelClasses' | 'ledger' | 'mayMiss' | 'cacheDirectory'> {
  /** The job field to name in errors. */
  readonly field: string;
  /** The folder or URL that contains the tars. */
  readonly root: string;
  /** Names of all tars in byte order, from which splits are inferred. */
  readonly names: readonly string[];
  /** Class names by index, if a file next to the tars lists them. */
  readonly classes: ClassList | null;
  /** The other files below the root. */
  readonly otherFiles: readonly string[];
  /** Number of tars that are read at once. */
  readonly concurrency: number;
  open(name: string): Promise<TarSource>;
}

/** Lists the samples of all tars. Throws SourceNotFound or DataInvalid. */
export async function listTars(about: TarDataset): Promise<SampleListing> {
  const { field, root, names, ledger, without = [] } = about;
  const all = new SampleList(root);
  const sets = splitsOf(names, about);
  const samplesOf = tarReader(about, { root, cacheDirectory: about.cacheDirectory });
  const read = async (name: string): Promise<ReadTar> => ({ name, ...(await samplesOf(await about.open(name))) });
  const unused: SkippedInput[] = [];
  let first: ReadTar | undefined;
  let groupField: string | undefined;
  for await (const tar of pMapIterable(names, read, { concurrency: about.concurrency })) {
    const { name, labelledBy } = tar;
    // All tars need the same label source, so the listing restarts if a source turns out to be unsuitable.
    const excluded = tar.labelNames.filter((one) => tar.hasCaptions || ledger.ignore.hasName(one));
    if (excluded.length > 0) return listTars({ ...about, without: [...without, ...excluded] });
    if (tar.samples.length > 0 && labelledBy !== undefined) first ??= tar;
    if (first && labelledBy !== undefined && labelledBy !== first.labelledBy) {
      const found = `${name} has its labels in ${labelledBy}, but ${first.name} in ${first.labelledBy}`;
      throw new ThawError('DataInvalid', `${field}: ${root}: ${found}; choose with data.columns: {label: EXTENSION}`);
    }
    groupField ??= tar.groups?.field;
    addSamples(tar, sets.get(name), { samples: all, unused }, about);
  }
  const group = namedGroup(about);
  if (group !== undefined && groupField === undefined) {
    const found = `no .json file in the tars of ${root} has the field "${group}"`;
    throw new ThawError(
      'DataInvalid',
      `spec.data.split.group: ${found}; expected a field with the group of each sample`,
    );
  }
  if (all.length === 0) throw nothingFound(all, unused, about);
  if (first?.labelledBy === '.txt') rejectCaptions(all, about);
  ledger.describe({
    format: 'tar shards',
    ...(first?.labelledBy && { labels: first.labelledBy }),
    ...(sets.size > 0 && { splits: splitFilesText(sets) }),
  });
  const samples = withoutUnlabeled(all, first?.labelledBy ?? '', about);
  const mayInfer = groupField !== undefined && about.group === undefined;
  if (mayInfer && !ledger.ignore.hasName(`json.${groupField}`) && isCoarserThanNames(samples, about))
    samples.likelyGroupSource = `from the field "${groupField}" of .json`;
  for (const one of unused) ledger.skip(one);
  for (const name of names) ledger.useFile(fileAt(root, name));
  const stems = new Set(names.map((name) => name.replace(/\.tar$/i, '')));
  const indexes = about.otherFiles.filter((file) => datasetIndex.test(file) || stems.has(file.replace(shardIndex, '')));
  skipFiles(indexes, about, { name: 'shard indexes', isMetadata: true });
  if (about.classes) {
    nameClasses(samples, about.classes, root);
    ledger.useFile(about.classes.file);
  }
  return { samples, warnings: names.length > 1 ? shardGapWarnings(names, ledger) : [] };
}

/** Leaves out the samples with the label -1, unless it is a class. `column` describes the source of the labels. */
function withoutUnlabeled(samples: SampleList, column: string, about: TarDataset): SampleList {
  const hasClasses = labelRules(about.labels).stored === 'class';
  if (!hasClasses || !samples.labels.some(isMinusOne)) return samples;
  const labels = function* (): Generator<string> {
    for (const { label, set = 'train' } of samples) if (set === 'train') yield label;
  };
  if (!isMinusOneUnlabeled({ labels: labels(), column }, about)) return samples;
  return filterSamples(samples, about.root, ({ id, label }) => {
    if (isMinusOne(label)) skipMinusOne(id, about.ledger);
    return !isMinusOne(label);
  });
}

/** Files that img2dataset, timm, OpenCLIP and DALI write for each tar, and for all of them. */
const shardIndex = /(_stats\.json|\.parquet|(\.tar)?\.(idx|index))$/;
const datasetIndex = /(^|\/)(_?info\.json|sizes\.json|nshards\.txt|__len__)$/;

function fileAt(root: string, name: string): string {
  return root.endsWith('/') ? root + name : `${root}/${name}`;
}

interface Collected {
  readonly samples: SampleList;
  readonly unused: SkippedInput[];
}

function addSamples(
  tar: ReadTar,
  tarSet: SplitName | undefined,
  { samples, unused }: Collected,
  about: TarDataset,
): void {
  const { root, names, hasLabels, ledger, mayMiss } = about;
  const file = fileAt(root, tar.name);
  const named = namedGroup(about);
  const inner = tarSet ? null : splitsOfMembers(tar);
  const sets = names.length === 1 && !ledger.ignore.hasName('split folders') ? inner : null;
  if (sets) ledger.describe({ splits: `folders in ${tar.name}` });
  else if (inner) {
    const remedy = 'with several tars, splits must be in the names of the tars';
    unused.push({
      kind: 'field',
      name: 'split folders',
      count: inner.length,
      value: tar.samples[0]?.[0],
      location: tar.name,
      remedy,
    });
  }
  for (const [i, [inside, offset, bytes, label]] of tar.samples.entries()) {
    const [id, set] = [`${tar.name}/${inside}`, tarSet ?? sets?.[i]];
    const pattern = ledger.ignore.isEmpty
      ? undefined
      : (ledger.ignore.patternOf(id) ?? ledger.ignore.patternOf(inside));
    const value = tar.groups?.values[i];
    const group = value && (named === undefined ? { likelyGroup: value } : { group: value });
    if (pattern !== undefined) unused.push({ kind: 'member', name: pattern, location: id });
    else if (label && isUnlabeledName(label, about))
      unused.push({ kind: 'member', name: label, location: id, remedy: unlabeledRemedy(label) });
    else if (label === undefined && hasLabels) samples.lacking.push({ id, column: 'label' });
    else if (named !== undefined && !group) samples.lacking.push({ id, column: named });
    else samples.push({ id, file, label: label ?? '', offset, bytes, ...group, ...(set && { set }) });
  }
  for (const [inside, problem] of tar.invalid) {
    if (!mayMiss) throw new ThawError('DataInvalid', problem);
    samples.lacking.push({ id: `${tar.name}/${inside}`, problem });
  }
  for (const one of tar.unused) unused.push({ ...one, location: `${tar.name}/${one.location}` });
}

/** Returns each sample's split if the tar contains split folders, as in train/cat/1.jpg; otherwise null. */
function splitsOfMembers({ samples, labelNames, labelledBy }: ReadTar): SplitName[] | null {
  const hasClassFolders = labelledBy !== undefined && labelNames.length === 0;
  const sets: SplitName[] = [];
  for (const [name] of samples) {
    const [set] = name
      .split('/')
      .slice(0, hasClassFolders ? -2 : -1)
      .flatMap((folder) => splitNamed(folder) ?? []);
    if (!set) return null;
    sets.push(set);
  }
  return sets.includes('train') && new Set(sets).size > 1 ? sets : null;
}

function rejectCaptions({ labels, length }: SampleList, { field, root, columns }: TarDataset): void {
  // A set for evaluation may have one sample of each class.
  const isExempt = field !== 'spec.data.source' || columns?.label !== undefined;
  if (isExempt || !areCaptions(labels, length)) return;
  const found = `found captions instead of labels in the .txt files, such as ${JSON.stringify(labels[0]?.slice(0, 60))}`;
  throw new ThawError(
    'DataInvalid',
    `${field}: ${root}: ${found}; name the label's extension or JSON field in data.columns: {label: NAME}`,
  );
}

function nothingFound(
  { lacking: [first] }: SampleList,
  unused: readonly SkippedInput[],
  { field, root, of }: TarDataset,
): ThawError {
  if (first?.problem) return new ThawError('DataInvalid', first.problem);
  const others = unused.filter(({ kind }) => kind === 'member').map(({ location }) => location);
  const fields = [
    ...new Set(
      unused
        .filter(({ kind, isMetadata }) => kind === 'field' && !isMetadata)
        .map(({ name }) => name.replace(/^json\./, '')),
    ),
  ];
  const hint =
    fields.length > 0
      ? `; the .json files have the fields ${fields.slice(0, 10).join(', ')}, and a label must be a single value`
      : '';
  const found = first ? `no labels, for example for ${first.id}` : `no ${of.noun} in its tars`;
  const otherFiles = others.length > 0 ? `, only files such as ${others[0]}` : '';
  const expected = first
    ? 'expected a .cls, .txt or .json file with the name of each sample, or data.columns: {label: EXTENSION}'
    : `expected ${[...of.extensions].join(' ')} files`;
  return new ThawError('DataInvalid', `${field}: ${root}: found ${found}${otherFiles}; ${expected}${hint}`);
}

/**
 * Infers each tar's split from its name, such as train-000.tar or val/000.tar; empty if fewer than two splits occur.
 */
function splitsOf(names: readonly string[], { field, root }: TarDataset): ReadonlyMap<string, SplitName> {
  const sets = splitsOfFiles(names) ?? new Map<string, SplitName>();
  if (new Set(sets.values()).size < 2) return new Map();
  const left = names.find((name) => !sets.has(name));
  if (left === undefined) return sets;
  const found = `${left} has no split in its name, unlike ${[...sets.keys()][0]}`;
  throw new ThawError('DataInvalid', `${field}: ${root}: ${found}; expected train, val or test in every name`);
}

/** Replaces numeric labels with their names from the class list. */
function nameClasses(samples: SampleList, { file, names }: ClassList, root: string): void {
  if (!samples.labels.every((label) => /^\d+$/.test(label))) return;
  samples.rename((label) => {
    const name = names[Number(label)];
    if (name !== undefined && name !== '') return name;
    const found = `found class ${label} in ${samples.locationOf(label)}, for which ${file} has no name`;
    throw new ThawError('DataInvalid', `${found}; expected ${Number(label) + 1} names or more, the first for class 0`);
  });
  rejectShiftedClasses(samples, { file, names, root });
}
