// Packs what a network found in a sample that an evaluation keeps. The message has room for named numbers, so that six
// bytes travel in each.

import { formOf } from '../data/packed-objects.ts';
import { packRegions, type Regions, unpackRegions } from '../data/regions.ts';

type About = Readonly<Record<string, number>>;

const bytesOfNumber = 6;
const bytesName = 'bytes';
/**
 * Most bytes of a sample. More would make the message of a large test set too long; of objects that do not fit only
 * the boxes are drawn, and other regions not at all.
 */
const keptBytesMax = 3000;

export function aboutRegions(regions: Regions): About {
  const packed = packRegions(regions);
  if (packed.length > keptBytesMax) {
    if (regions.kind !== 'boxes' || formOf(regions.boxes) === 'boxes') return {};
    const boxes = regions.boxes.map(({ label, edges, isIgnored }) => ({ label, edges, isIgnored }));
    return aboutRegions({ ...regions, boxes });
  }
  const bytes = Buffer.alloc(Math.ceil(packed.length / bytesOfNumber) * bytesOfNumber);
  bytes.set(packed);
  const numbers = Array.from({ length: bytes.length / bytesOfNumber }, (_, i) => {
    return [String(i), bytes.readUIntLE(i * bytesOfNumber, bytesOfNumber)] as const;
  });
  return { ...Object.fromEntries(numbers), [bytesName]: packed.length };
}

/** The regions that were kept of a sample; null where there are none. */
export function regionsAbout(about: About): Regions | null {
  const length = about[bytesName];
  if (length === undefined || !(length <= keptBytesMax)) return null;
  const bytes = Buffer.alloc(Math.ceil(length / bytesOfNumber) * bytesOfNumber);
  for (let i = 0; i * bytesOfNumber < length; i++) {
    bytes.writeUIntLE(about[String(i)] ?? 0, i * bytesOfNumber, bytesOfNumber);
  }
  return unpackRegions(bytes.subarray(0, length));
}
