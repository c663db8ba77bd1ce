// Assigns each sample to a split, from a split column, split folders or the job's fractions. No held-out sample is
// related to a training sample, unless the job keeps an official split (ADR 56).

import { badSamplesAllowed, defaultBadSampleLimit, fractionText } from '@thaw/common/data/bad-sample-limit.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import type { DataSpec } from '../list-samples.ts';
import type { SampleList } from '../sample-list.ts';
import type { SplitAssignment } from './class-checks.ts';
import { splitByFold } from './folds.ts';
import { type GivenOptions, givenSplits, officialSplits } from './given-splits.ts';
import { joinedGroups } from './joined-groups.ts';
import { type LikelyGroups, likelyGroups, noGrouping, regrouped } from './likely-groups.ts';
import { type Assignment, relationsOf, relatives, separated, sizeOf, testLeak } from './related-samples.ts';
import { type Duplicates, groupedForFolds, splitWithDuplicates } from './split-duplicates.ts';
import { boundedFractions } from './split-samples.ts';
import { stratificationView } from './stratification.ts';
import { unseenSplits, withRelatives } from './unseen-splits.ts';

export interface AssignedSplits extends Omit<SplitAssignment, 'split'> {
  /** The inferred groups; null if there are none, or if the job specifies a group column. */
  readonly groups: LikelyGroups | null;
  /** The inferred group column, if the job specifies none. */
  readonly groupColumn?: string | undefined;
  /** Why the job must name its group column, if it must. */
  readonly groupConflict?: string | undefined;
  /** How Thaw made or completed the splits, for the summary of the dataset. */
  readonly notes: readonly string[];
  /** The number of test samples of an official split that are related to training samples; absent if none is. */
  readonly leaked?: number;
}

export type SplitOptions = Pick<DataSpec, 'split' | 'of' | 'labels' | 'heldOutMax' | 'splitsAgain'> & {
  /** Absent if duplicates are unknown. */
  readonly duplicates?: Duplicates | undefined;
  /** The ids of the samples whose class is contradicted by exact copies. */
  readonly contradicted?: ReadonlySet<string> | undefined;
  /** Whether the job's initial model was trained on each sample; absent if that is unknown. */
  readonly wasSeen?: readonly boolean[] | undefined;
};

type SplitContext = Omit<SplitOptions, 'split'> & GivenOptions;

/** Splits the samples. Throws DataInvalid if the requested folds are impossible. */
export function assignSplits(listed: SampleList, options: SplitOptions): AssignedSplits {
  const { split, duplicates, contradicted, wasSeen } = options;
  const groups = inferredGroups(listed, options);
  const context = { ...options, split: hashSplitOf(split), groups, relations: relationsOf(listed, groups, duplicates) };
  const assigned = { ...chosenSplits(listed, split, context), groups };
  const unseen = wasSeen ? withoutSeen(listed, assigned, { ...context, wasSeen }, split.isOfficial) : assigned;
  return contradicted?.size && !split.isOfficial ? withoutContradicted(listed, unseen, contradicted) : unseen;
}

/**
 * No model is scored against a contradicted label. Training keeps all copies, because its loss favors their majority. If
 * there are many, they are failed downloads, which must count as bad samples, or ambiguous inputs, which belong in the score.
 */
function withoutContradicted(listed: SampleList, assigned: AssignedSplits, ids: ReadonlySet<string>): AssignedSplits {
  const sets = assigned.sets.map((set, index) =>
    set !== 'train' && ids.has(listed.ids.at(index) as string) ? null : set,
  );
  const count = sizeOf(sets, null) - sizeOf(assigned.sets, null);
  const isFew = (['validation', 'test'] as const).every((set) => {
    const [before, after] = [sizeOf(assigned.sets, set), sizeOf(sets, set)];
    return before - after <= badSamplesAllowed(defaultBadSampleLimit, before);
  });
  if (count === 0 || !isFew) return assigned;
  const note = `leaving out ${plural(count, 'held-out sample')} with an exact copy in another class`;
  return { ...assigned, sets, notes: [...assigned.notes, note] };
}

type ChosenSplits = Omit<AssignedSplits, 'groups'>;

function chosenSplits(listed: SampleList, split: SplitOptions['split'], context: SplitContext): ChosenSplits {
  if (split.kind !== 'explicit' && !arePresplit(listed)) return splitByHash(listed, context);
  if (context.splitsAgain || context.split.fold) {
    const assigned = splitByHash(listed, context);
    return { ...assigned, notes: ["replacing the dataset's own splits", ...assigned.notes] };
  }
  const dividedBy = split.kind === 'explicit' ? 'folders' : 'column';
  if (split.isOfficial) {
    const { sets, notes } = officialSplits(listed, context);
    const leak = testLeak(listed, context.relations, sets);
    if (!leak) return { sets, dividedBy, notes };
    return { sets, dividedBy, notes: [...notes, `kept as official, although ${leak.text}`], leaked: leak.count };
  }
  const given = givenSplits(listed, context);
  if (typeof given !== 'string')
    return { sets: given.sets, dividedBy, notes: [...given.notes, ...leftOutNotes(given.sets)] };
  const { notes, obstacles = [], ...assigned } = splitByHash(listed, context);
  const cause = `replacing the dataset's own splits, in which ${given}`;
  return {
    ...assigned,
    notes: [cause, ...notes],
    obstacles: [`Thaw is ${cause} (data.split.official: true keeps them)`, ...obstacles],
  };
}

function splitByHash(listed: SampleList, context: SplitContext): ChosenSplits {
  const { split, labels, duplicates, heldOutMax, relations } = context;
  const { groups, conflict } = joinedGroups(listed, context.groups);
  const { stratified, stored } = labelRules(labels);
  const { fold } = split;
  const fractions = boundedFractions({ ...split, heldOutMax }, listed.length);
  const method = fold
    ? 'cross-validation folds, by hash'
    : `${splitNames.map((set) => `${fractionText(fractions[set])} ${set}`).join(', ')}, by hash`;
  const samples = stratificationView(groups ? regrouped(listed, groups) : listed, {
    by: stratified,
    names: listed.annotationClasses,
    isForFolds: fold !== undefined,
  });
  // In multi-label data, rare labels may be missing from the training set.
  const mayLack = stored === 'classSet';
  const divided = fold
    ? splitByFold(groupedForFolds(samples, { fold, mayLack }, duplicates), { ...split, fold, mayLack })
    : splitWithDuplicates(samples, fractions, duplicates);
  const [sets, leak] = [separated(relations, divided), testLeak(listed, relations, divided)];
  const intact = groups ? [`${plural(groupCount(listed, groups), 'group')} ${groups.what} intact`] : [];
  return {
    sets,
    dividedBy: 'fractions',
    ...(conflict ? { groupConflict: conflict } : { groupColumn: groups?.column }),
    notes: [method, ...intact.map((text) => `keeping ${text} (data.split.group)`), ...leftOutNotes(sets)],
    obstacles: [
      ...intact.map(
        (text) => `Thaw keeps ${text}, so add groups, or set data.split.group: ${noGrouping} to divide them`,
      ),
      ...(leak ? [`${leak.text}, so add samples that are not copies`] : []),
    ],
  };
}

/** Moves the held-out samples that the initial model has seen to the training set. An official split only counts them. */
function withoutSeen(
  listed: SampleList,
  assigned: AssignedSplits,
  { split, labels, relations, wasSeen }: SplitContext & { readonly wasSeen: readonly boolean[] },
  isOfficial = false,
): AssignedSplits {
  const seen = withRelatives(relations, wasSeen);
  const heldOut = assigned.sets.filter((set, index) => seen[index] && set !== null && set !== 'train');
  if (heldOut.length === 0) return assigned;
  const found = `the model was already trained on ${plural(heldOut.length, 'held-out sample')} or on their groups`;
  if (isOfficial) {
    const related = relatives(relations, assigned.sets, 'test', 'train');
    const leaked = assigned.sets.filter((set, index) => set === 'test' && (seen[index] || related.has(index))).length;
    return { ...assigned, notes: [...assigned.notes, found], ...(leaked > 0 && { leaked }) };
  }
  // A fold or the dataset determines its test set, and a stable split must not depend on other samples.
  const isFree = assigned.dividedBy === 'fractions' && !split.fold;
  const refilled = split.isStable ? [] : isFree ? (['test', 'validation'] as const) : (['validation'] as const);
  const by = labelRules(labels).stratified;
  const samples = stratificationView(listed, { by, names: listed.annotationClasses, isForFolds: true });
  const remedy = 'add new samples, or start from the pretrained model';
  return {
    ...assigned,
    sets: separated(relations, unseenSplits(assigned.sets, { samples, relations, seen, refilled })),
    notes: [...assigned.notes, `${found}: moving them to the training set`],
    obstacles: [`${found}, so ${remedy}`, ...(assigned.obstacles ?? [])],
  };
}

function leftOutNotes(sets: Assignment): string[] {
  const count = sizeOf(sets, null);
  return count === 0 ? [] : [`leaving out ${plural(count, 'sample')} related to another split`];
}

function groupCount(samples: SampleList, groups: LikelyGroups): number {
  const names = new Set(Array.from(samples, (sample) => groups.of(sample)));
  names.delete(undefined);
  return names.size;
}

/** Completes the summary of a dataset with its splits and its skipped rows. */
export function completeReading(
  reading: DataReading,
  listed: SampleList,
  { dividedBy, notes, leaked }: AssignedSplits,
): DataReading {
  const given = dividedBy === 'fractions' ? [] : [reading.splits ?? 'defined by the dataset'];
  const count = listed.missing.length + listed.lacking.length + listed.misplaced.length;
  const bad = count > 0 ? [{ kind: 'row', name: 'bad', count, status: 'reported' } as const] : [];
  return {
    ...reading,
    splits: [...given, ...notes].join('; '),
    ...(leaked && { leaked }),
    unused: [...bad, ...reading.unused],
  };
}

/** Returns the inferred groups; null if there are none, or if the job specifies a group column. */
export function inferredGroups(listed: SampleList, { split, of }: SplitOptions): LikelyGroups | null {
  return hashSplitOf(split).group === undefined ? likelyGroups(listed, of) : null;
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
