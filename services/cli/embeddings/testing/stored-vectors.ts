// Writes a file of vectors as `thaw embed` does, from rows that a test gives.

import { vectorWriter } from '../vector-files.ts';
import type { About, Entry } from '../vector-set.ts';

export const about: About = {
  version: 1,
  model: 'out',
  set: [],
  digest: 'sha256:1',
  samples: 'text',
  width: 3,
  folder: '.',
};

export type Rows = readonly (readonly [Entry, Float32Array])[];

/** `changes`: fields in place of those of the record above. */
export async function writeVectors(file: string, rows: Rows, changes: object = {}): Promise<void> {
  const record = { ...about, width: rows[0]?.[1].length ?? 1, ...changes };
  const writer = await vectorWriter(file, record, ['id', 'text', 'file', 'offset', 'bytes']);
  for (const [entry, vector] of rows) writer.add([entry], [vector]);
  await writer.finish();
  writer.discard();
}
