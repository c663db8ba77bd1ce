// Decides which set each sample is in: as a list or folders say, or by the job's fractions. Groups that the job does
// not name stay whole if that leaves samples for every set, and the user is told in either case.

import { type Column, eachOf } from '@thaw/common/data/columns.ts';
import { type EarlierRules, isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { classesIn } from '@thaw/common/data/regions.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { DataSpec } from '../list-samples.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';
import { emptySet, lackedClasses } from './class-checks.ts';
import { hasFolds, splitByFold } from './folds.ts';
import { type LikelyGroups, likelyGroups, regrouped } from './likely-groups.ts';
import { splitSamples } from './split-samples.ts';
import type { ToDivide } from './units.ts';

export interface Divided {
  /** The set of each sample. */
  readonly sets: readonly SplitName[];
  readonly dividedBy: 'fractions' | 'column' | 'folders';
  /** Name of the column whose groups stay whole, where the job names none. */
  readonly groupColumn?: string | undefined;
  /** What the user must not overlook, one sentence each. */
  readonly warnings: readonly string[];
}

type Dividing = Pick<DataSpec, 'split' | 'of' | 'labels'> & { readonly dataRules?: EarlierRules | undefined };

/** Divides the samples. Throws DataInvalid where they cannot be divided into folds. */
export function divideSamples(listed: SampleList, { split, of, labels = 'classes', dataRules }: Dividing): Divided {
  const groups = unnamedGroups(listed, { split, of, dataRules });
  if (split.kind === 'explicit' || areInSets(listed)) {
    if (split.kind === 'hash' && split.fold) throw setsBesideFolds(listed);
    const given = Array.from(listed, ({ set = 'train' }) => set);
    const complete = withMissingSet(listed, given, { split, groups, labels, dataRules });
    const { sets, warnings } = labels === 'answers' ? withWholeTexts(listed, complete) : complete;
    return {
      sets,
      dividedBy: split.kind === 'explicit' ? 'folders' : 'column',
      warnings: [...warnings, ...tornWarning(listed, sets, groups)],
    };
  }
  const hasClasses = labels === 'classes';
  const { fold } = split;
  const dividing = (samples: Column<ListedSample>): Column<ToDivide> =>
    toDivide(samples, { labels, names: listed.regionNames, isForFolds: fold !== undefined });
  // Rare ones of several labels may be missing in training.
  const mayLack = labels === 'tags';
  const divide = (samples: Column<ToDivide>): SplitName[] =>
    fold ? splitByFold(samples, { ...split, fold, mayLack }, dataRules) : splitSamples(samples, split, dataRules);
  if (groups) {
    const whole = dividing(regrouped(listed, groups));
    // Whether groups stay whole has to be the same for all folds, and so does not depend on the sets of one.
    const sets = fold && !hasFolds(whole, { fold, mayLack }) ? null : divide(whole);
    const hasAll = (given: readonly SplitName[]): boolean =>
      emptySet(given) === undefined && (!hasClasses || lackedClasses(listed, given).train.length === 0);
    const { column: groupColumn } = groups;
    if (sets && (fold || hasAll(sets)))
      return { sets, dividedBy: 'fractions', groupColumn, warnings: [wholeWarning(listed, groups)] };
  }
  const sets = divide(dividing(listed));
  return { sets, dividedBy: 'fractions', warnings: tornWarning(listed, sets, groups) };
}

/** The groups that samples seem to have; null where there are none, or the job names its own. */
export function unnamedGroups(listed: SampleList, { split, of, dataRules }: Dividing): LikelyGroups | null {
  const mayGroup = !isReadBy(2, dataRules) && !(split.kind === 'hash' && split.group !== undefined);
  return mayGroup ? likelyGroups(listed, of) : null;
}

function setsBesideFolds({ lists }: SampleList): ThawError {
  const isList = lists.length > 0;
  const found = isList ? 'a column that names the set of each sample' : 'folders that are sets, such as train and test';
  const remedy = isList ? 'leave the column out' : 'name one of them as data.source';
  const expected = `expected samples without sets, because cross-validation divides them itself: ${remedy}`;
  return new ThawError('DataInvalid', `spec.data.split.fold: found ${found}; ${expected}`);
}

/** The set from which a missing one is taken, and its share. */
const takenFrom = {
  test: { from: 'validation', share: 0.5, said: 'half of the validation samples test the model' },
  validation: { from: 'train', share: 0.1, said: 'a tenth of the training samples validates' },
} as const;

interface Completing extends Pick<Dividing, 'split' | 'dataRules'> {
  readonly groups: LikelyGroups | null;
  readonly labels: Objective['labels'];
}

/** Makes the missing set of a data set that comes with two of three, as many do. */
function withMissingSet(
  listed: SampleList,
  given: readonly SplitName[],
  { split, groups, labels, dataRules }: Completing,
): Pick<Divided, 'sets' | 'warnings'> {
  const missing = splitNames.filter((set) => !given.includes(set));
  const [set] = missing;
  if (missing.length !== 1 || !set || set === 'train') return { sets: given, warnings: [] };
  const { from, share, said } = takenFrom[set];
  const grouped = groups ? regrouped(listed, groups) : listed;
  const places = [...given.keys()].filter((place) => given[place] === from);
  const divided = toDivide(grouped, { labels: dividedAs(labels, from, dataRules), names: listed.regionNames });
  const part = places.map((place) => divided.at(place) as ToDivide);
  const shares = { train: 0, validation: 0, test: 0, [from]: 1 - share, [set]: share };
  const taken = splitSamples(
    part,
    { ...shares, isStable: split.kind === 'hash' ? split.isStable : undefined },
    dataRules,
  );
  const sets = [...given];
  for (const [i, place] of places.entries()) sets[place] = taken[i] as SplitName;
  return { sets, warnings: [`there is no ${set} set: ${said}`] };
}

/**
 * The kind of labels by which a missing set is taken from another. Validation samples that show several classes are
 * divided as if they had none: spreading classes would move some of them into training.
 */
function dividedAs(labels: Objective['labels'], from: SplitName, dataRules?: EarlierRules): Objective['labels'] {
  if (isReadBy(3, dataRules)) return labels === 'moments' ? labels : 'classes';
  if (labels === 'moments' || labels === 'tags') return from === 'train' ? labels : 'numbers';
  return labels === 'numbers' ? labels : 'classes';
}

/**
 * Moves all questions about a text into the first set that has one of them: a model that has learned from one question
 * knows more about the others than about any other text.
 */
function withWholeTexts(listed: SampleList, { sets: given, warnings }: Pick<Divided, 'sets' | 'warnings'>) {
  const first = new Map<string | undefined, number>();
  const groups = Array.from(listed, ({ group }) => group);
  for (const [place, group] of groups.entries()) {
    const set = splitNames.indexOf(given[place] as SplitName);
    first.set(group, Math.min(first.get(group) ?? set, set));
  }
  const sets = groups.map((group) => splitNames[first.get(group) as number] as SplitName);
  const moved = sets.filter((set, place) => set !== given[place]).length;
  if (moved === 0) return { sets, warnings };
  const found = `${plural(moved, 'question')} ${moved === 1 ? 'is' : 'are'} about texts that an earlier set has too`;
  return { sets, warnings: [...warnings, `${found}, and ${moved === 1 ? 'moves' : 'move'} there`] };
}

function wholeWarning(samples: SampleList, groups: LikelyGroups): string {
  const names = new Set(Array.from(samples, (sample) => groups.of(sample)));
  names.delete(undefined);
  return (
    `${plural(names.size, 'group')} ${groups.what} ${names.size === 1 ? 'stays' : 'stay'} whole when the samples are divided; ` +
    'data.split.group names another column, and path for none'
  );
}

/** Warning about groups that are in several sets; none where all are whole. */
function tornWarning(samples: SampleList, sets: readonly SplitName[], groups: LikelyGroups | null): string[] {
  if (!groups) return [];
  const setOf = new Map<string, SplitName>();
  const torn = new Set<string>();
  let place = 0;
  for (const sample of samples) {
    const [group, set] = [groups.of(sample), sets[place] as SplitName];
    place += 1;
    if (group === undefined) continue;
    if ((setOf.get(group) ?? set) !== set) torn.add(group);
    setOf.set(group, set);
  }
  if (torn.size === 0) return [];
  const [first] = torn;
  const found = `${torn.size} of ${plural(setOf.size, 'group')} ${groups.what} lie in more than one set ("${first}")`;
  return [`${found}, which makes the figures of validation and test too good`];
}

/** Whether the samples have sets. A CSV names the set of every sample, or of none. */
function areInSets(samples: SampleList): boolean {
  for (const { set } of samples) if (set === undefined) return false;
  return true;
}

const objects = ['boxes', 'points', 'outlines', 'masks', 'entities'] as const;

interface Labelled {
  readonly labels: Objective['labels'];
  readonly names: readonly string[];
  readonly isForFolds?: boolean;
}

/**
 * What decides the sets of samples. Numbers are no classes that could be divided evenly, nor are labels that have places;
 * a long video, or a sample with several labels, shows several classes, which all sets should have. Over folds objects are
 * spread too, as each fold has to train every class.
 */
function toDivide(samples: Column<ListedSample>, { labels, names, isForFolds = false }: Labelled): Column<ToDivide> {
  if (labels === 'classes') return samples;
  const spread: readonly Objective['labels'][] = ['moments', 'tags', ...(isForFolds ? objects : [])];
  const at = (place: number): ToDivide | undefined => {
    const sample = samples.at(place);
    if (!spread.includes(labels) || !sample) return sample && { ...sample, label: '' };
    const shows = Array.from(classesIn(sample.regions as Uint8Array), (label) => names[label] as string);
    return { ...sample, label: '', shows };
  };
  const { length } = samples;
  return { length, at, [Symbol.iterator]: () => eachOf({ length, at }) };
}
