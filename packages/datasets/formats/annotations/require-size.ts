// Compares each image's size with the size in its annotations. Coordinates refer to the image that the annotation tool
// displayed, which may differ in EXIF rotation or scale. An unnoticed mismatch would train on wrong coordinates.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { LabelMistakes } from './label-mistakes.ts';
import type { ListedImage, ListedMask, ListedObjects } from './listed-image.ts';
import { isWithin, withBounds } from './object-bounds.ts';

type Named = Pick<ListedImage, 'id' | 'location'>;

/** Relative tolerance for aspect ratios, because sides are rounded to integers. */
const aspectTolerance = 0.01;

/** Returns the image size that the coordinates refer to. `size` is the size after EXIF rotation. Throws DataInvalid. */
export function labeledSize(
  image: Named,
  size: SampleSize,
  { listed, mistakes }: { readonly listed: ListedObjects; readonly mistakes: LabelMistakes },
): SampleSize {
  const declared = listed.objects.find(({ runs }) => runs)?.runs ?? listed.size;
  if (!declared || isSame(declared, size)) return size;
  const objects = listed.objects.map(withBounds);
  const fitsDeclared = objects.every((object) => isWithin(object, declared));
  if (fitsDeclared && hasSameAspect(declared, size, aspectTolerance)) {
    mistakes.count('scaled', image.id);
    return declared;
  }
  if (fitsDeclared && objects.some((object) => !isWithin(object, size)))
    refuse(image, size, { found: `is listed as ${textOf(declared)}, and annotations extend beyond it`, declared });
  if (!isTransposed(declared, size)) mistakes.count('otherSize', image.id);
  return size;
}

/**
 * Requires a mask to have its image's aspect ratio, up to rounding; the mask is resized to the image. Throws
 * DataInvalid.
 */
export function requireSameAspect(image: Named, size: SampleSize, { size: declared }: ListedMask): void {
  if (!hasAspectOfImage(declared, size)) refuse(image, size, { found: `its mask is ${textOf(declared)}`, declared });
}

/** Whether a mask can be resized to an image without distortion. */
export function hasAspectOfImage(mask: SampleSize, image: SampleSize): boolean {
  return hasSameAspect(mask, image, 3 * aspectTolerance);
}

/** Requires an RLE mask to cover the whole image, at any scale. Throws DataInvalid. */
export function requireRleSize({ id, location }: Named, size: SampleSize, runs: SampleSize): void {
  if (hasAspectOfImage(runs, size)) return;
  const found = `${id} has an RLE mask of size [${runs.height}, ${runs.width}]`;
  const expected = `expected [${size.height}, ${size.width}], the height and width of the upright image`;
  throw new ThawError('DataInvalid', `${location}: ${found}; ${expected}`);
}

function refuse(
  { id, location }: Named,
  size: SampleSize,
  { found, declared }: { found: string; declared: SampleSize },
): never {
  const why = isTransposed(declared, size)
    ? 'the labels ignore the EXIF rotation: expected coordinates in the upright image, or no EXIF orientation'
    : 'expected the same image that was annotated';
  throw new ThawError('DataInvalid', `${location}: ${id} is ${textOf(size)} pixels but ${found}; ${why}`);
}

function textOf({ width, height }: SampleSize): string {
  return `${width} x ${height}`;
}

function isSame(one: SampleSize, other: SampleSize): boolean {
  return one.width === other.width && one.height === other.height;
}

function hasSameAspect(one: SampleSize, other: SampleSize, tolerance: number): boolean {
  return Math.abs((one.width * other.height) / (one.height * other.width) - 1) <= tolerance;
}

export function isTransposed(one: SampleSize, other: SampleSize): boolean {
  return one.width === other.height && one.height === other.width;
}
