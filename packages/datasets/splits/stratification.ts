// The view of a dataset's samples by which its splits are stratified.

import type { Column } from '@thaw/common/data/columns.ts';
import type { LabelRules } from '@thaw/common/labels/label-kinds.ts';
import type { ListedSample } from '../sample-list.ts';
import { annotatedNames } from './class-checks.ts';
import { mapColumn, type SplitSample } from './units.ts';

interface Labeled {
  readonly by: LabelRules['stratified'];
  /** Class names of the annotations, by class index. */
  readonly names: readonly string[];
  readonly isForFolds?: boolean;
}

export function stratificationView(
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
