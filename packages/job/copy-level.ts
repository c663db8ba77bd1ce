// The level of the feature cache that has a job's compact copies. The coordinator, too, looks for copies there.

import { createHash } from 'node:crypto';
import { canonicalJson } from '@thaw/common/data/digest.ts';
import type { PackLevel } from '@thaw/common/features/pack.ts';
import type { SampleCopies } from '@thaw/tasks/modalities/modality.ts';
import { numericsVersion } from './settings-digests.ts';

/** Copies are the same on every CPU, so the key names no engine. */
export function copyLevel({ key: reader, rowBytes }: Pick<SampleCopies, 'key' | 'rowBytes'>): PackLevel {
  const key = createHash('sha256').update(canonicalJson({ numericsVersion, reader })).digest('hex');
  return { key, name: 'copies', rowBytes };
}
