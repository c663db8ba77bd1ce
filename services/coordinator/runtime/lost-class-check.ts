// Checks a job's unreadable samples against the classes of its manifest, which the core does not know.

import type { BadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import { findLostClass, lostClassText, SplitClasses } from '@thaw/common/data/lost-classes.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { maxBadSamplesSetting } from '@thaw/datasets/formats/tables/missing.ts';
import type { SeenBadSamples } from '../core/state/state.ts';

/** Returns the message of the job's failure; null unless a class has lost most of its training samples. */
export type LostClassCheck = (samples: SeenBadSamples) => string | null;

export function lostClassCheck(
  { sets, classes }: DataManifest,
  kind: LabelKind,
  limit: BadSampleLimit,
): LostClassCheck {
  const counts = new SplitClasses(sets.train, classes, kind);
  return (samples) => {
    const bad = samples.filter(({ split, recoveredAtStep }) => split === 'train' && recoveredAtStep === undefined);
    const lost = bad.length > 0 && findLostClass(counts.of(bad.map(({ id }) => id)), counts.all, limit);
    if (!lost) return null;
    const example = bad.find(({ id }) => counts.of([id]).has(lost.name));
    const found = `${lostClassText(lost)} are unreadable, such as ${example?.id}: ${example?.reason}`;
    const setting = maxBadSamplesSetting(lost.bad / lost.samples);
    return `${found}; repair or remove the files that \`thaw data check\` lists, or accept the loss with \`--set ${setting}\``;
  };
}
