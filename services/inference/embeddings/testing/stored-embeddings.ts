// Writes an embeddings file in the format of `thaw embed` from a test's rows.

import { embeddingWriter } from '../embedding-files.ts';
import type { EmbeddingMetadata, Entry } from '../embedding-set.ts';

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

/** `changes` overrides fields of the metadata above. */
export async function writeEmbeddings(file: string, rows: Rows, changes: object = {}): Promise<void> {
  const record = { ...about, width: rows[0]?.[1].length ?? 1, ...changes };
  const writer = await embeddingWriter(file, record, ['id', 'text', 'file', 'offset', 'bytes']);
  for (const [entry, vector] of rows) writer.add([entry], [vector]);
  await writer.finish();
  writer.discard();
}
