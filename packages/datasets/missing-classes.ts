// Rejects a dataset in which most listed samples of one class are missing or invalid, as after an incomplete download.

import type { BadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import {
  countClasses,
  findLostClass,
  type LostClass,
  losesClasses,
  lostClassText,
} from '@thaw/common/data/lost-classes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { maxBadSamplesSetting } from './formats/tables/missing.ts';
import type { SampleList } from './sample-list.ts';
import { annotatedNames } from './splits/class-checks.ts';

/** Fewer rows of a class without any file are notes in the table, such as a total. */
const rowsMin = 3;

export function findMissingClass(
  listed: SampleList,
  kind: LabelKind | undefined,
  limit: BadSampleLimit,
): LostClass | undefined {
  if (listed.missingClasses.length === 0 || !losesClasses(kind)) return undefined;
  const names = function* (): Generator<string> {
    for (const sample of listed)
      if ((sample.set ?? 'train') === 'train')
        yield* (sample.regions ? annotatedNames(sample, listed.annotationClasses) : [sample.label]).map(nameKey);
  };
  const missing = countClasses(listed.missingClasses.map(nameKey));
  const all = countClasses(names(), missing);
  return findLostClass(
    new Map([...missing].filter(([name, count]) => count >= rowsMin || count !== all.get(name))),
    all,
    limit,
  );
}

/** Throws SourceNotFound, or DataInvalid for labels that do not fit their samples. */
export function rejectMissingClass(listed: SampleList, kind: LabelKind | undefined, limit: BadSampleLimit): void {
  const lost = findMissingClass(listed, kind, limit);
  if (!lost) return;
  const accept = `accept the loss with \`--set ${maxBadSamplesSetting(lost.bad / lost.samples)}\``;
  if (listed.missing.length === 0) {
    const found = `${lostClassText(lost, 'listed samples')} are skipped as invalid`;
    throw new ThawError(
      'DataInvalid',
      `spec.data.source: ${found}; correct those that \`thaw data check\` lists, or ${accept}`,
    );
  }
  const remedy = `add the files that \`thaw data check\` lists, delete their rows, or ${accept}`;
  throw new ThawError(
    'SourceNotFound',
    `spec.data.source: ${lostClassText(lost, 'listed files')} are missing; ${remedy}`,
  );
}
