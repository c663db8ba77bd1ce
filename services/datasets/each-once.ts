// Reads each file only once, even if it contains several samples.

import { type Column, type DigestColumn, TextList } from '@thaw/common/data/columns.ts';
import { FactColumn, type LookedAt } from './digests/digest-files.ts';

/** Calls `read` with the distinct files, and expands the result to one entry per sample. */
export async function eachOnce(
  files: Column<string>,
  read: (files: Column<string>) => Promise<FactColumn | LookedAt>,
): Promise<FactColumn | LookedAt> {
  const known = new Map<string, number>();
  const unique = new TextList();
  const places = Uint32Array.from(files, (file) => {
    const place = known.get(file) ?? unique.length;
    if (place === unique.length) {
      known.set(file, place);
      unique.push(file);
    }
    return place;
  });
  const found = await read(unique);
  const bytes = Float64Array.from(places, (place) => found.bytes[place] as number);
  const pick = (digests: DigestColumn): DigestColumn => digests.pick(places, digests.at(0)?.length ?? 0);
  if ('looks' in found) return { ...found, bytes, looks: pick(found.looks) };
  return new FactColumn(bytes, pick(found.digests).bytes);
}
