// Finds text files that are copies although their bytes differ, because they were saved with other line endings or
// another encoding. The model reads the same tokens.

import { readFileSync } from 'node:fs';
import { digestOf } from '@thaw/common/data/digest.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import type { FileDigestColumn } from '../digests/digest-files.ts';
import type { SampleList } from '../sample-list.ts';

/** Larger datasets are only compared by their digests, because this check reads every file on every start. */
const [filesMax, bytesMax] = [100_000, 2 ** 28];

/** Returns groups of sample IDs. */
export function textCopies(listed: SampleList, files: FileDigestColumn): string[][] {
  if (listed.offsets.length > 0 || listed.length > filesMax) return [];
  if (files.bytes.reduce((sum, bytes) => sum + bytes, 0) > bytesMax) return [];
  const texts = [...listed].flatMap(({ id, file }) => {
    const text = decodeText(readFileSync(file));
    // Unreadable and empty files are reported as bad samples.
    const normal = typeof text === 'string' ? normalizeNewlines(text).trim().normalize() : '';
    return normal === '' ? [] : [{ id, digest: digestOf(normal) }];
  });
  const groups = [...groupBy(texts, ({ digest }) => digest).values()];
  return groups.filter(({ length }) => length > 1).map((group) => group.map(({ id }) => id));
}
