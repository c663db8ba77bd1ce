// Reads scattered rows of packs with few requests.

import { type PackLevel, rowRange } from '@thaw/common/features/pack.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import type { RowLocation } from './level-index.ts';

/** Ranges with a gap of at most this many bytes are merged, because reading the gap is cheaper than a request. */
const gapBytesMax = 16 * 1024;
const rangeBytesMax = 4 * 2 ** 20;

/** Returns the bytes of each location's rowRange(), or null if its pack is gone or too short. */
export async function readRows(
  store: PackStore,
  level: PackLevel,
  locations: readonly RowLocation[],
): Promise<Map<RowLocation, Uint8Array | null>> {
  const ranges: { name: string; offset: number; bytes: number }[] = [];
  const parts = locations.toSorted(compareLocations).map((location) => {
    const { name, offset, bytes } = rowRange(level, location.name, location.row);
    let last = ranges.at(-1);
    if (last?.name !== name || offset - last.offset - last.bytes > gapBytesMax || last.bytes >= rangeBytesMax) {
      last = { name, offset, bytes };
      ranges.push(last);
    }
    last.bytes = offset + bytes - last.offset;
    return { location, range: ranges.length - 1, start: offset - last.offset, end: last.bytes };
  });
  const pieces = ranges.length > 0 ? await store.read(level, ranges) : [];
  return new Map(
    parts.map(({ location, range, start, end }) => [location, pieces[range]?.subarray(start, end) ?? null]),
  );
}

/** The order in which rows are read fastest. */
export function compareLocations(a: RowLocation, b: RowLocation): number {
  if (a.name === b.name) return a.row - b.row;
  return a.name < b.name ? -1 : 1;
}
