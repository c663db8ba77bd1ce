// Collects the labels of a multi-label dataset, and warns about labels that are missing from a split.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { classNameWarnings } from '../formats/folders/class-names.ts';
import type { SampleList } from '../sample-list.ts';
import { classesPerSplit } from './class-checks.ts';
import type { Assignment } from './related-samples.ts';

const labelsShownMax = 5;

interface CollectedTags {
  /** The labels, in model output order. */
  readonly classes: readonly string[];
  /** One warning for each split that lacks labels. */
  readonly warnings: readonly string[];
}

/** `sets` has each sample's split; `location` names the table in messages. Throws DataInvalid without labels. */
export function collectTags(listed: SampleList, sets: Assignment, location: string): CollectedTags {
  const found = classesPerSplit(listed, sets);
  const classes = [...new Set(splitNames.flatMap((set) => [...found[set]]))].sort(compareNames);
  if (classes.length === 0) {
    throw new ThawError('DataInvalid', `spec.data.source: ${location} has no sample with a label`);
  }
  const consequences = {
    train: 'the model cannot learn such labels',
    validation: 'such labels use the threshold tuned on all labels together',
    test: 'test metrics do not cover such labels',
  };
  const warnings = splitNames.flatMap((set) => {
    const missing = classes.filter((name) => !found[set].has(name));
    const named = listText(missing, labelsShownMax);
    return missing.length === 0
      ? []
      : [`no ${set === 'train' ? 'training' : set} sample has ${named}: ${consequences[set]}`];
  });
  return { classes, warnings: [...classNameWarnings({ locationOf: () => location }, classes), ...warnings] };
}
