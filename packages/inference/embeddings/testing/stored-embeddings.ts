// Writes an embeddings file in the format of `thaw embed` from a test's rows.

import { tmpdir } from 'node:os';
import { diskOutput } from '../../outputs/open-output.ts';
import { writeEmbeddingSet } from '../embedding-files.ts';
import type { EmbeddingMetadata, EmbeddingSource, Entry } from '../embedding-set.ts';

export const about: EmbeddingMetadata = {
  version: 1,
  model: 'out',
  set: [],
  digest: 'sha256:1',
  samples: 'text',
  width: 3,
  folder: '.',
};

export type Rows = readonly (readonly [Entry, Float32Array])[];

/** `changes` overrides fields of the metadata above, and `source` those that are derived from the rows. */
export async function writeEmbeddings(
  file: string,
  rows: Rows,
  changes: object = {},
  source: Partial<EmbeddingSource> = {},
): Promise<void> {
  await writeEmbeddingSet(await diskOutput({ target: file, activity: 'writing' }, '.', tmpdir()), {
    about: { ...about, width: rows[0]?.[1].length ?? 1, ...changes },
    count: rows.length,
    fields: ['id', 'text', 'file', 'offset', 'bytes'],
    unreadable: [],
    entryAt: (row) => rows[row]![0],
    vectors: () => rows.map(([, vector]) => [vector]),
    ...source,
  });
}
