// Reads each file only once, even if it contains several samples.

import { type Column, type DigestColumn, TextList } from '@thaw/common/data/columns.ts';
import { FileDigestColumn, type StampedFiles } from './digests/digest-files.ts';

/** Calls `read` with the distinct files, and expands the result to one entry per sample. */
export async function readDistinctFiles(
  files: Column<string>,
  read: (files: Column<string>) => Promise<FileDigestColumn | StampedFiles>,
): Promise<FileDigestColumn | StampedFiles> {
  const known = new Map<string, number>();
  const unique = new TextList();
  const indices = Uint32Array.from(files, (file) => {
    const index = known.get(file) ?? unique.length;
    if (index === unique.length) {
      known.set(file, index);
      unique.push(file);
    }
    return index;
  });
  const found = await read(unique);
  const bytes = Float64Array.from(indices, (index) => found.bytes[index] as number);
  const pick = (digests: DigestColumn): DigestColumn => digests.pick(indices, digests.at(0)?.length ?? 0);
  if ('looks' in found) return { ...found, bytes, looks: pick(found.looks) };
  return new FileDigestColumn(bytes, pick(found.digests).bytes);
}
