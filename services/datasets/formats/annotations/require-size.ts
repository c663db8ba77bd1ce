// Checks the size of labelled pictures. Labels are places in the picture that somebody saw, which may have been turned
// by its camera's orientation or not, and made smaller before or after. The size in the list shows this; if it does not
// fit, training would learn from the wrong places.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import type { LabelMistakes } from './label-mistakes.ts';
import type { ListedMask, ListedObjects, ListedPicture } from './listed-picture.ts';
import { isWithin, placed } from './place-objects.ts';

type Named = Pick<ListedPicture, 'id' | 'place'>;

/** Largest relative difference between shapes that count as equal, because sides are whole pixels. */
const shapeTolerance = 0.01;

/** The size of the picture to which the objects' places refer. `size`: of the upright picture. Throws DataInvalid. */
export function labelledSize(
  picture: Named,
  size: SampleSize,
  { listed, mistakes }: { readonly listed: ListedObjects; readonly mistakes: LabelMistakes },
): SampleSize {
  const said = listed.objects.find(({ runs }) => runs)?.runs ?? listed.size;
  if (!said || isSame(said, size)) return size;
  const objects = listed.objects.map(placed);
  const isOfSaid = objects.every((object) => isWithin(object, said));
  if (isOfSaid && isAlike(said, size, shapeTolerance)) {
    mistakes.count('scaled', picture.id);
    return said;
  }
  if (isOfSaid && objects.some((object) => !isWithin(object, size)))
    refuse(picture, size, { found: `listed as ${textOf(said)}, and labels leave it`, said });
  if (!isSame(turned(said), size)) mistakes.count('otherSize', picture.id);
  return size;
}

/**
 * Requires a mask to have the shape of its picture. It is stretched to the picture, so it may differ by a part of a
 * pixel. Throws DataInvalid.
 */
export function requireShape(picture: Named, size: SampleSize, { size: said }: ListedMask): void {
  if (!isAlike(said, size, 3 * shapeTolerance)) refuse(picture, size, { found: `its mask ${textOf(said)}`, said });
}

function refuse({ id, place }: Named, size: SampleSize, { found, said }: { found: string; said: SampleSize }): never {
  const why = isSame(turned(said), size)
    ? 'it was labelled lying on its side: expected places in the upright picture, or a picture without an orientation in its EXIF'
    : 'expected the picture that was labelled';
  throw new ThawError('DataInvalid', `${place}: ${id} is ${textOf(size)} pixels and ${found}; ${why}`);
}

function textOf({ width, height }: SampleSize): string {
  return `${width} x ${height}`;
}

function turned({ width, height }: SampleSize): SampleSize {
  return { width: height, height: width };
}

function isSame(one: SampleSize, other: SampleSize): boolean {
  return one.width === other.width && one.height === other.height;
}

function isAlike(one: SampleSize, other: SampleSize, tolerance: number): boolean {
  return Math.abs((one.width * other.height) / (one.height * other.width) - 1) <= tolerance;
}
