// Assigns each sample to a split, from a split column, split folders or the job's fractions. Inferred groups stay
// intact if that leaves samples for every split; a warning reports either outcome.

import { fractionText } from '@thaw/common/data/bad-sample-limit.ts';
import type { Column } from '@thaw/common/data/columns.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, type LabelRules, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { DataSpec } from '../list-samples.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';
import { annotatedNames, emptySplit, missingClasses } from './class-checks.ts';
import { hasFolds, splitByFold } from './folds.ts';
import { type LikelyGroups, likelyGroups, regrouped } from './likely-groups.ts';
import { sourceNameWarnings } from './source-names.ts';
import { type Duplicates, groupedForFolds, splitWithDuplicates } from './split-duplicates.ts';
import { boundedFractions } from './split-samples.ts';
import { mapColumn, type SplitSample } from './units.ts';

export interface AssignedSplits {
  /** The split of each sample. */
  readonly sets: readonly SplitName[];
  readonly dividedBy: 'fractions' | 'column' | 'folders';
  /** The inferred group column, if the job specifies none. */
  readonly groupColumn?: string | undefined;
  /** How Thaw made or completed the splits, for the summary of the dataset. */
  readonly notes: readonly string[];
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
}

export type SplitOptions = Pick<DataSpec, 'split' | 'of' | 'labels' | 'heldOutMax'> & {
  /** Absent if duplicates are unknown. */
  readonly duplicates?: Duplicates | undefined;
};

/** Splits the samples. Throws DataInvalid if the requested folds are impossible. */
export function assignSplits(
  listed: SampleList,
  { split, of, labels = 'classes', duplicates, heldOutMax }: SplitOptions,
): AssignedSplits {
  const rules = labelRules(labels);
  const groups = inferredGroups(listed, { split, of });
  if (split.kind === 'explicit' || arePresplit(listed)) {
    if (split.kind === 'hash' && split.fold) throw presplitFoldsError(listed);
    const given = Array.from(listed, ({ set = 'train' }) => set);
    const complete = withMissingSplit(listed, given, { split, groups, labels, duplicates, heldOutMax });
    const { sets, warnings } =
      rules.textLayout === 'question' ? withIntactContexts(listed, complete.sets) : { ...complete, warnings: [] };
    return {
      sets,
      dividedBy: split.kind === 'explicit' ? 'folders' : 'column',
      notes: complete.notes,
      warnings: [...warnings, ...groupLeakageWarnings(listed, sets, groups)],
    };
  }
  const hasClasses = rules.stored === 'class';
  const { fold } = split;
  const fractions = boundedFractions({ ...split, heldOutMax }, listed.length);
  const method = fold
    ? 'cross-validation folds, by hash'
    : `${splitNames.map((set) => `${fractionText(fractions[set])} ${set}`).join(', ')}, by hash`;
  const stratified = (samples: Column<ListedSample>): Column<SplitSample> =>
    stratificationView(samples, {
      by: rules.stratified,
      names: listed.annotationClasses,
      isForFolds: fold !== undefined,
    });
  // In multi-label data, rare labels may be missing from the training set.
  const mayLack = rules.stored === 'classSet';
  const divide = (samples: Column<SplitSample>): SplitName[] =>
    fold
      ? splitByFold(groupedForFolds(samples, { fold, mayLack }, duplicates), { ...split, fold, mayLack })
      : splitWithDuplicates(samples, fractions, duplicates);
  if (groups) {
    const whole = stratified(regrouped(listed, groups));
    // All folds must agree on whether groups stay intact, so the decision cannot depend on one fold's splits.
    const sets = fold && !hasFolds(whole, { fold, mayLack }) ? null : divide(whole);
    const hasAll = (given: readonly SplitName[]): boolean =>
      emptySplit(given) === undefined && (!hasClasses || missingClasses(listed, given).train.length === 0);
    const { column: groupColumn } = groups;
    if (sets && (fold || hasAll(sets)))
      return {
        sets,
        dividedBy: 'fractions',
        groupColumn,
        notes: [method, intactGroupsNotice(listed, groups)],
        warnings: [],
      };
  }
  const sets = divide(stratified(listed));
  const warnings =
    groups || split.group !== undefined ? groupLeakageWarnings(listed, sets, groups) : sourceNameWarnings(listed, sets);
  return { sets, dividedBy: 'fractions', notes: [method], warnings };
}

/** Completes the summary of a dataset with its splits and its skipped rows. */
export function completeReading(
  reading: DataReading,
  listed: SampleList,
  { dividedBy, notes }: AssignedSplits,
): DataReading {
  const given = dividedBy === 'fractions' ? [] : [reading.splits ?? 'defined by the dataset'];
  const count = listed.missing.length + listed.lacking.length + listed.misplaced.length;
  const bad = count > 0 ? [{ kind: 'row', name: 'bad', count, status: 'reported' } as const] : [];
  return { ...reading, splits: [...given, ...notes].join('; '), unused: [...bad, ...reading.unused] };
}

/** Returns the inferred groups; null if there are none, or if the job specifies a group column. */
export function inferredGroups(listed: SampleList, { split, of }: SplitOptions): LikelyGroups | null {
  const hasGroupColumn = split.kind === 'hash' && split.group !== undefined;
  return hasGroupColumn ? null : likelyGroups(listed, of);
}

function presplitFoldsError({ lists }: SampleList): ThawError {
  const isList = lists.length > 0;
  const found = isList ? 'a split column or one table per split' : 'split folders, such as train and test';
  const remedy = isList ? 'use one table without such a column' : 'use one of them as data.source';
  const expected = `cross-validation creates its own splits: ${remedy}`;
  return new ThawError('DataInvalid', `spec.data.split.fold: found ${found}; ${expected}`);
}

/** For each missing split, the split that it is taken from and the fraction taken. */
const takenFrom = {
  test: { from: 'validation', share: 0.5, notice: () => 'using half of the validation samples for testing' },
  validation: {
    from: 'train',
    share: 0.1,
    notice: (share: number) => `using ${fractionText(share).replace(' ', '')} of the training samples for validation`,
  },
} as const;

interface MissingSplitOptions extends Pick<SplitOptions, 'split' | 'duplicates' | 'heldOutMax'> {
  readonly groups: LikelyGroups | null;
  readonly labels: LabelKind;
}

/** Creates the missing split of a dataset that has only two of the three, as many do. */
function withMissingSplit(
  listed: SampleList,
  given: readonly SplitName[],
  { split, groups, labels, duplicates, heldOutMax }: MissingSplitOptions,
): Pick<AssignedSplits, 'sets' | 'notes'> {
  const missing = splitNames.filter((set) => !given.includes(set));
  const [set] = missing;
  if (missing.length !== 1 || !set || set === 'train') return { sets: given, notes: [] };
  const { from, share, notice } = takenFrom[set];
  const grouped = groups ? regrouped(listed, groups) : listed;
  const indices = [...given.keys()].filter((index) => given[index] === from);
  const divided = stratificationView(grouped, {
    by: stratifiedAs(labels, from),
    names: listed.annotationClasses,
  });
  const part = indices.map((index) => divided.at(index) as SplitSample);
  const shares = { train: 0, validation: 0, test: 0, [from]: 1 - share, [set]: share };
  const isStable = split.kind === 'hash' ? split.isStable : undefined;
  // The samples of a given validation set never train, so its halves have no limit.
  const fractions = boundedFractions({ ...shares, isStable, ...(from === 'train' && { heldOutMax }) }, part.length);
  const newSplits = splitWithDuplicates(part, fractions, duplicates);
  const sets = [...given];
  for (const [i, index] of indices.entries()) sets[index] = newSplits[i] as SplitName;
  return { sets, notes: [`there is no ${set} set: ${notice(fractions[set])}`] };
}

/**
 * Returns what to stratify by when creating a missing split. Multi-class validation samples are not
 * stratified, because covering the classes would move some of them into the training set.
 */
function stratifiedAs(labels: LabelKind, from: SplitName): LabelRules['stratified'] {
  const { stratified } = labelRules(labels);
  return stratified === 'classes' && from !== 'train' ? 'nothing' : stratified;
}

/** Prevents leakage by moving all questions about a context into the first split that contains one of them. */
function withIntactContexts(listed: SampleList, given: readonly SplitName[]) {
  const first = new Map<string | undefined, number>();
  const groups = Array.from(listed, ({ group }) => group);
  for (const [index, group] of groups.entries()) {
    const set = splitNames.indexOf(given[index] as SplitName);
    first.set(group, Math.min(first.get(group) ?? set, set));
  }
  const sets = groups.map((group) => splitNames[first.get(group) as number] as SplitName);
  const moved = sets.filter((set, index) => set !== given[index]).length;
  if (moved === 0) return { sets, warnings: [] };
  const found = `moved ${plural(moved, 'question')} to an earlier split`;
  return { sets, warnings: [`${found} that contains the same context`] };
}

function intactGroupsNotice(samples: SampleList, groups: LikelyGroups): string {
  const names = new Set(Array.from(samples, (sample) => groups.of(sample)));
  names.delete(undefined);
  return `keeping ${plural(names.size, 'group')} ${groups.what} intact (data.split.group)`;
}

/** Warns about groups that span several splits. */
function groupLeakageWarnings(samples: SampleList, sets: readonly SplitName[], groups: LikelyGroups | null): string[] {
  if (!groups) return [];
  const setOf = new Map<string, SplitName>();
  const leaking = new Set<string>();
  let index = 0;
  for (const sample of samples) {
    const [group, set] = [groups.of(sample), sets[index] as SplitName];
    index += 1;
    if (group === undefined) continue;
    if ((setOf.get(group) ?? set) !== set) leaking.add(group);
    setOf.set(group, set);
  }
  if (leaking.size === 0) return [];
  const [first] = leaking;
  const found = `${leaking.size} of ${plural(setOf.size, 'group')} ${groups.what} span several splits ("${first}")`;
  return [`${found}, which inflates validation and test metrics`];
}

/** Whether the samples have predefined splits. A table defines the split of every sample or of none. */
function arePresplit(samples: SampleList): boolean {
  let hasHeldOut = false;
  for (const { set } of samples) {
    if (set === undefined) return false;
    hasHeldOut ||= set !== 'train';
  }
  // The table of a training set may have a split column with only that value.
  return hasHeldOut;
}

interface Labeled {
  readonly by: LabelRules['stratified'];
  /** Class names of the annotations, by class index. */
  readonly names: readonly string[];
  readonly isForFolds?: boolean;
}

/** Returns the view of the samples that stratification uses. */
function stratificationView(
  samples: Column<ListedSample>,
  { by, names, isForFolds = false }: Labeled,
): Column<SplitSample> {
  if (by === 'class') return samples;
  const coversClasses = by === 'classes' || (by === 'classesInFolds' && isForFolds);
  return mapColumn(samples, (one) => ({
    ...one,
    label: '',
    ...(coversClasses && { shows: annotatedNames(one, names) }),
  }));
}
