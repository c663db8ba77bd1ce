// Indexes one tar in WebDataset format: files with the same name up to the first dot form one sample, such as 0001.mp4
// and 0001.cls. A name with more dots forms a sample with the files that differ only in the last extension.
// The index is cached, so it must be serializable as JSON.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { SkippedInput } from '../accounting/input-ledger.ts';
import { groupField, groupOf, type TarGroupOptions } from './tar-groups.ts';
import { areCaptions, LabelSources, type Sidecar, type TarLabelOptions } from './tar-labels.ts';
import { type OpenTar, type TarMember, tarMembers } from './tar-members.ts';
import { UnusedMembers } from './unused-members.ts';

export interface TarOptions extends TarLabelOptions, TarGroupOptions {
  readonly of: Pick<SampleFiles, 'noun' | 'extensions'> & TarGroupOptions['of'];
}

export interface TarSamples {
  readonly samples: readonly TarSample[];
  /**
   * The source of the labels, such as ".cls"; absent without labels. The wording is cached and compared between tars,
   * so changing it requires a new cache version.
   */
  readonly labelledBy?: string;
  /** The same source by its names in `data.ignore`. */
  readonly labelNames: readonly string[];
  /** Whether the labels are captions, although a JSON field has classes. */
  readonly hasCaptions: boolean;
  /** The JSON field that groups the samples, and each sample's value. */
  readonly groups?: { readonly field: string; readonly values: readonly string[] };
  /** The members and fields that are not used. */
  readonly unused: readonly SkippedInput[];
  /** The samples whose label files cannot be read. */
  readonly invalid: readonly (readonly [name: string, problem: string])[];
}

/** A sample's file name, offset in the tar, length and optional label. */
export type TarSample = readonly [name: string, offset: number, bytes: number, label?: string];

/** The files seen so far for one sample key (the name up to the first dot). */
interface Group {
  readonly names: Set<string>;
  /** The members with a sample extension, such as .jpg. */
  readonly found: TarMember[];
  readonly sidecars: Sidecar[];
}

interface Sample {
  readonly member: TarMember;
  readonly sidecars: Sidecar[];
}

/** Reads the byte ranges and labels of the samples. Throws DataInvalid. */
export async function readTarSamples(tar: OpenTar, options: TarOptions): Promise<TarSamples> {
  const groups = new Map<string, Group>();
  const sources = new LabelSources(options);
  const unused = new UnusedMembers(sources);
  for await (const member of tarMembers(tar)) {
    const { name } = member;
    if (path.posix.basename(name).startsWith('.')) continue;
    if (member.isLink) {
      unused.addLink(name);
      continue;
    }
    const [key, extension] = partsOf(name);
    const group = groups.get(key) ?? { names: new Set(), found: [], sidecars: [] };
    groups.set(key, group);
    if (group.names.has(name)) throw invalid(tar, `${name} occurs twice, the second time at byte ${member.offset}`);
    group.names.add(name);
    if (isSample(extension, options)) group.found.push(member);
    else group.sidecars.push(await sources.read(member, extension && `.${extension}`));
  }
  const samples = [...groups].flatMap(([key, group]) => samplesOf(key, group, { tar, options, unused }));
  const labeled = withLabels(samples, sources, { tar, options, unused });
  return { ...labeled, labelNames: [...unused.labelNames], unused: unused.entries };
}

interface TarContext {
  readonly tar: OpenTar;
  readonly options: TarOptions;
  readonly unused: UnusedMembers;
}

/** Assigns a group's other members to its samples. Throws DataInvalid if a label could belong to two of them. */
function samplesOf(key: string, { found, sidecars }: Group, { tar, options, unused }: TarContext): Sample[] {
  const ownerOf = ({ name, extension }: Sidecar): string => name.slice(0, name.length - extension.length);
  const [first] = found;
  if (first && found.length === 1 && sidecars.every((one) => ownerOf(one) === key))
    return [{ member: first, sidecars }];
  const owners = new Set(sidecars.filter(({ label }) => label).map(ownerOf));
  // a.left.jpg and a.right.jpg are views of one sample unless each has a label, but cat.1.jpg and cat.2.jpg are not.
  const areNumbered = found.some(({ name }) => /\d/.test(name.slice(key.length, name.lastIndexOf('.'))));
  const isOne = owners.has(key) || (owners.size === 0 && !areNumbered);
  const preferred = new Set(chosen(found, options));
  const byOwner = new Map<string, Sample>();
  const rest = [...sidecars];
  for (const member of found) {
    const { name } = member;
    const stem = name.slice(0, name.lastIndexOf('.'));
    const hasLabel = stem !== key && (owners.has(stem) || owners.has(name));
    if (!preferred.has(member) && !hasLabel) {
      rest.push({ name, extension: `.${partsOf(name)[1]}` });
      continue;
    }
    const owner = isOne && (!hasLabel || found.length === 1) ? key : stem;
    const other = byOwner.get(owner)?.member.name;
    if (other !== undefined) {
      const conflict = `${other} and ${name} are one sample, because their names match up to the ${owner === key ? 'first' : 'last'} dot`;
      throw invalid(tar, `${conflict}; expected one ${options.of.noun} per name, or data.columns: {path: EXTENSION}`);
    }
    const sample = { member, sidecars: [] };
    byOwner.set(owner, sample).set(name, sample);
  }
  for (const sidecar of rest) {
    const { name } = sidecar;
    const [owner, shared] = [byOwner.get(ownerOf(sidecar)), byOwner.get(key)];
    if (owner) owner.sidecars.push(sidecar);
    else if (shared) shared.sidecars.push({ name, extension: `.${partsOf(name)[1]}` });
    else unused.addUnmatched(sidecar);
  }
  return [...new Set(byOwner.values())];
}

/** Takes all labels from the best source that any sample has, or else from the folders. */
function withLabels(
  all: readonly Sample[],
  sources: LabelSources,
  { tar, options, unused }: TarContext,
): Omit<TarSamples, 'unused' | 'labelNames'> {
  const { hasLabels, columns } = options;
  let best = Infinity;
  for (const { sidecars } of all) for (const { label } of sidecars) best = Math.min(best, label?.[0] ?? best);
  const mayUseFolders = hasLabels && best === Infinity && columns?.label === undefined;
  const areInFolders = mayUseFolders && all.length > 0 && all.every(({ member }) => member.name.includes('/'));
  const [samples, invalid]: [TarSample[], [string, string][]] = [[], []];
  const field = groupField(
    all.map(({ sidecars }) => sidecars),
    options,
  );
  const values: string[] = [];
  for (const {
    member: { name, offset, bytes },
    sidecars,
  } of all) {
    const used = sidecars.findLast(({ label }) => label?.[0] === best);
    const problem = hasLabels && !used && sidecars.find((one) => one.problem)?.problem;
    const label = areInFolders ? path.posix.basename(path.posix.dirname(name)) : used?.label?.[1];
    if (problem) invalid.push([name, `${tar.shown}: ${problem}`]);
    else samples.push(label === undefined ? [name, offset, bytes] : [name, offset, bytes, label]);
    if (!problem && field !== undefined) values.push(groupOf(sidecars, field));
    // A sample without a label is counted as a whole, unless no sample has one.
    if (used || best === Infinity) unused.addSidecars(sidecars, used, field);
  }
  const labelledBy = areInFolders ? 'names of folders' : best < Infinity ? sources.titleOf(best) : undefined;
  const hasCaptions = labelledBy === '.txt' && columns?.label === undefined && hasClassesAndCaptions(all);
  return {
    samples,
    invalid,
    hasCaptions,
    ...(labelledBy && { labelledBy }),
    ...(field !== undefined && { groups: { field, values } }),
  };
}

function hasClassesAndCaptions(all: readonly Sample[]): boolean {
  const [texts = [], classes = []] = ['.txt', '.json'].map((wanted) => {
    const files = all.flatMap(({ sidecars }) => sidecars.filter(({ extension }) => extension === wanted));
    return [...new Set(files.flatMap(({ label }) => label?.[1] ?? []))];
  });
  return classes.length > 0 && classes.length < 0.9 * texts.length && areCaptions(texts, all.length);
}

/** Splits a member name at the first dot of its base name, into the sample key and the lowercase extension. */
function partsOf(name: string): readonly [key: string, ending: string] {
  const dot = name.indexOf('.', name.lastIndexOf('/') + 1);
  return dot < 0 ? [name, ''] : [name.slice(0, dot), name.slice(dot + 1).toLowerCase()];
}

function isSample(extension: string, { of, columns }: TarOptions): boolean {
  const named = columns?.path?.toLowerCase().replace(/^\./, '');
  return named === undefined ? of.extensions.has(path.posix.extname(`_.${extension}`)) : named === extension;
}

/** Prefers files with a plain extension if a sample has several: 1.jpg over 1.mask.jpg. */
function chosen(found: readonly TarMember[], { of }: TarOptions): readonly TarMember[] {
  const plain = found.filter(({ name }) => of.extensions.has(`.${partsOf(name)[1]}`));
  return plain.length > 0 ? plain : found;
}

function invalid({ shown }: OpenTar, what: string): ThawError {
  return new ThawError('DataInvalid', `${shown}: ${what}`);
}
