// Compares each image's size with the size in its annotations. Coordinates refer to the image that the annotation tool
// displayed, which may differ in EXIF rotation or scale. An unnoticed mismatch would train on wrong coordinates.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import type { LabelMistakes } from './label-mistakes.ts';
import type { ListedMask, ListedObjects, ListedPicture } from './listed-picture.ts';
import { isWithin, placed } from './place-objects.ts';

type Named = Pick<ListedPicture, 'id' | 'location'>;

/** Relative tolerance for aspect ratios, because sides are rounded to integers. */
const shapeTolerance = 0.01;

/** Returns the image size that the coordinates refer to. `size` is the size after EXIF rotation. Throws DataInvalid. */
export function labelledSize(
  picture: Named,
  size: SampleSize,
  { listed, mistakes }: { readonly listed: ListedObjects; readonly mistakes: LabelMistakes },
): SampleSize {
  const declared = listed.objects.find(({ runs }) => runs)?.runs ?? listed.size;
  if (!declared || isSame(declared, size)) return size;
  const objects = listed.objects.map(placed);
  const isOfSaid = objects.every((object) => isWithin(object, declared));
  if (isOfSaid && isAlike(declared, size, shapeTolerance)) {
    mistakes.count('scaled', picture.id);
    return declared;
  }
  if (isOfSaid && objects.some((object) => !isWithin(object, size)))
    refuse(picture, size, { found: `is listed as ${textOf(declared)}, and annotations extend beyond it`, declared });
  if (!isSame(turned(declared), size)) mistakes.count('otherSize', picture.id);
  return size;
}

/**
 * Requires a mask to have its image's aspect ratio, up to rounding; the mask is resized to the image. Throws
 * DataInvalid.
 */
export function requireShape(picture: Named, size: SampleSize, { size: declared }: ListedMask): void {
  if (!isAlike(declared, size, 3 * shapeTolerance))
    refuse(picture, size, { found: `its mask is ${textOf(declared)}`, declared });
}

function refuse(
  { id, location }: Named,
  size: SampleSize,
  { found, declared }: { found: string; declared: SampleSize },
): never {
  const why = isSame(turned(declared), size)
    ? 'the labels ignore the EXIF rotation: expected coordinates in the upright image, or no EXIF orientation'
    : 'expected the same image that was annotated';
  throw new ThawError('DataInvalid', `${location}: ${id} is ${textOf(size)} pixels but ${found}; ${why}`);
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
