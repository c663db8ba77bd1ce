// Converts labels to manifest values: a class index, a regression target, or 0 for tasks that have annotations or no
// labels.

import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { classNameWarnings } from './formats/folders/class-names.ts';
import { type NumberLabels, parsePlainNumber, readNumbers } from './formats/tables/numbers/number-labels.ts';
import type { LabelColumn } from './sample-list.ts';

const field = 'spec.data.source';

interface LabelOptions {
  readonly labels: LabelKind;
  /** Class names by index; empty unless the labels are classes. */
  readonly classes: readonly string[];
  /** True to parse each number independently, as data rules 2 and earlier do. */
  readonly parsesIndependently: boolean;
}

/** Returns a function from labels to numbers. Throws DataInvalid. */
export function readLabels(column: LabelColumn, { labels, classes, parsesIndependently }: LabelOptions): NumberLabels {
  const { stored } = labelRules(labels);
  if (stored !== 'class' && stored !== 'number') return { numberOf: () => 0, warnings: [] };
  if (stored === 'number') {
    return parsesIndependently ? { numberOf: parsePlainNumber, warnings: [] } : readNumbers(column, field);
  }
  const numbers = new Map(classes.map((name, number) => [name, number]));
  return { numberOf: (label) => numbers.get(label) as number, warnings: classNameWarnings(column, classes) };
}
