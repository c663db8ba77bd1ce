// Converts the labels of a data set to numbers for its manifest: the number of a class, the number that the label is,
// or 0 where there are no labels or where they have places.

import type { Objective } from '@thaw/common/objectives/objective.ts';
import { nameWarnings } from './formats/folders/class-names.ts';
import { type NumberLabels, numberByItself, readNumbers } from './formats/tables/number-labels.ts';
import type { LabelColumn } from './sample-list.ts';

const field = 'spec.data.source';

interface Reading {
  readonly labels: Objective['labels'];
  /** Classes in the order of their numbers; none where labels are no classes. */
  readonly classes: readonly string[];
  /** True when each number is read by itself, as earlier versions of Thaw did. */
  readonly areByThemselves: boolean;
}

/** Returns a function from labels to numbers. Throws DataInvalid. */
export function readLabels(column: LabelColumn, { labels, classes, areByThemselves }: Reading): NumberLabels {
  if (labels !== 'classes' && labels !== 'numbers') return { numberOf: () => 0, warnings: [] };
  if (labels === 'numbers') {
    return areByThemselves ? { numberOf: numberByItself, warnings: [] } : readNumbers(column, field);
  }
  const numbers = new Map(classes.map((name, number) => [name, number]));
  return { numberOf: (label) => numbers.get(label) as number, warnings: nameWarnings(column, classes) };
}
