// Finds text files that leak across splits although their bytes differ, because they were saved with other line
// endings or another encoding. The model reads the same tokens.

import { readFileSync } from 'node:fs';
import { digestOf } from '@thaw/common/data/digest.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import type { FileDigestColumn } from '../digests/digest-files.ts';
import type { SampleList } from '../sample-list.ts';
import { type HashedSample, leakageWarning } from './duplicates.ts';

/** Larger datasets are only compared by their digests, because this check reads every file on every start. */
const [filesMax, bytesMax] = [100_000, 2 ** 28];

export function textCopyWarnings(listed: SampleList, sets: readonly SplitName[], files: FileDigestColumn): string[] {
  if (listed.offsets.length > 0 || listed.length > filesMax) return [];
  if (files.bytes.reduce((sum, bytes) => sum + bytes, 0) > bytesMax) return [];
  const seen = new Set<string | undefined>();
  const samples = [...listed].flatMap(({ id, label, file }, index): HashedSample[] => {
    const digest = files.digests.at(index);
    // Exact duplicates have their own warning, and unreadable files are reported as bad samples.
    const text = seen.has(digest) ? null : decodeText(readFileSync(file));
    seen.add(digest);
    if (typeof text !== 'string') return [];
    return [{ id, label, set: sets[index] as SplitName, sha256: digestOf(normalizeNewlines(text).trim().normalize()) }];
  });
  const warning = leakageWarning(samples, 'text');
  return warning ? [`${warning}; the copies differ only in line endings, encoding or surrounding whitespace`] : [];
}
