// The labels of a data set whose samples may have several, and what the user should know of rare ones.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { classesIn } from '@thaw/common/data/regions.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/model/weights/tensor-layout.ts';
import { nameWarnings } from '../formats/folders/class-names.ts';
import type { SampleList } from '../sample-list.ts';

const namedMax = 5;

interface ShownTags {
  /** The labels, in the order of the network's outputs. */
  readonly classes: readonly string[];
  /** Labels that a set lacks, one sentence each. */
  readonly warnings: readonly string[];
}

/** `place`: the list, for messages. Throws DataInvalid where no sample has a label. */
export function shownTags(listed: SampleList, sets: readonly SplitName[], place: string): ShownTags {
  const found = { train: new Set<string>(), validation: new Set<string>(), test: new Set<string>() };
  for (const [row, tags] of namesOf(listed).entries()) for (const tag of tags) found[sets[row] as SplitName].add(tag);
  const classes = [...new Set(splitNames.flatMap((set) => [...found[set]]))].sort(compareNames);
  if (classes.length === 0) {
    throw new ThawError('DataInvalid', `spec.data.source: ${place} has no sample with a label; expected some`);
  }
  const meanings = {
    train: 'the network cannot learn that',
    validation: 'its threshold is that of all labels together',
    test: 'the test says nothing about that',
  };
  const warnings = splitNames.flatMap((set) => {
    const lacked = classes.filter((name) => !found[set].has(name));
    const more = lacked.length > namedMax ? ` and ${lacked.length - namedMax} more` : '';
    const named = `${lacked.slice(0, namedMax).join(', ')}${more}`;
    return lacked.length === 0
      ? []
      : [`no ${set === 'train' ? 'training' : set} sample has ${named}: ${meanings[set]}`];
  });
  return { classes, warnings: [...nameWarnings({ placeOf: () => place }, classes), ...warnings] };
}

function namesOf(listed: SampleList): readonly string[][] {
  return Array.from(listed, ({ regions }) => {
    return [...classesIn(regions as Uint8Array)].map((label) => listed.regionNames[label] as string);
  });
}
