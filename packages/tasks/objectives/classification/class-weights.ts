// Class weights, which scale each sample's loss to compensate for class imbalance.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ClassWeightsChoice } from '@thaw/common/schema/class-weights.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { indexByName } from '@thaw/common/text/same-name.ts';
import type { TrainingLabels } from '../objective.ts';

export interface TrainingClasses {
  readonly names: readonly string[];
  /** Samples of each class in the training set. */
  readonly counts: readonly number[];
}

export function trainingClasses({ names, values }: TrainingLabels): TrainingClasses {
  const counts = names.map(() => 0);
  for (const label of values) (counts[label] as number) += 1;
  return { names, counts };
}

/**
 * The weight of each class, by index; null without weights. Throws JobInvalid for a class that is unknown, missing or
 * without samples.
 */
export function resolveClassWeights(
  classWeights: ClassWeightsChoice | undefined,
  { names, counts }: TrainingClasses,
): readonly number[] | null {
  if (!classWeights) return null;
  if (classWeights.perClass) return weightsByName(classWeights.perClass, names);
  const empty = names.filter((_, index) => counts[index] === 0);
  if (empty.length > 0) {
    throw new ThawError(
      'JobInvalid',
      `spec.train.classWeights.balanced: found no training sample of ${listed(empty)}; expected at least one per class`,
    );
  }
  const samples = counts.reduce((sum, count) => sum + count, 0);
  return counts.map((count) => samples / (names.length * count));
}

function weightsByName(given: Readonly<Record<string, number>>, names: readonly string[]): readonly number[] {
  const givenNames = Object.keys(given);
  const [indexOfClass, indexOfWeight] = [indexByName(names), indexByName(givenNames)];
  const unknown = givenNames.filter((name) => indexOfClass(name) < 0);
  const missing = names.filter((name) => indexOfWeight(name) < 0);
  if (unknown.length === 0 && missing.length === 0)
    return names.map((name) => given[givenNames[indexOfWeight(name)] as string] as number);
  const found = [
    ...(unknown.length > 0 ? [`${listed(unknown)}, which the data does not have`] : []),
    ...(missing.length > 0 ? [`no weight for ${listed(missing)}`] : []),
  ];
  throw new ThawError(
    'JobInvalid',
    `spec.train.classWeights.perClass: found ${found.join(', and ')}; expected one weight for each of ${listed(names)}`,
  );
}

const namesShownMax = 10;

function listed(names: readonly string[]): string {
  const quoted = names.map((name) => `"${name}"`);
  return listText(quoted, namesShownMax);
}
