// Thresholds binary masks to pure black and white. Programs save them with antialiased edges, JPEG artifacts, black
// shapes on a transparent layer, or 16 bits, and the gray levels would otherwise become classes. The encoding is
// inferred from all masks, and a few outliers do not change it.

import { mapRuns } from '../convert-mask.ts';
import type { PngValues } from '../png-values.ts';
import { type DecodePart, levelOf, type MaskSummary, outliersMax } from './mask-summary.ts';

export interface MaskReader {
  /** Returns the levels that a mask has after `read`, without decoding it. */
  levels(mask: MaskSummary): number[];
  read(mask: MaskSummary, decode: DecodePart): Promise<PngValues>;
}

export const white = 255;
/** Gray levels up to this value may be class indices. */
export const classIndexMax = 63;
/** Maximum deviation from black or white that counts as a JPEG artifact. */
const jpegTolerance = 32;

/** Leaves the values unchanged. */
export const rawReader: MaskReader = {
  levels: (mask) => [...new Set(mask.values.map((value) => levelOf(value, mask)))],
  read: (_mask, decode) => decode(),
};

/** Replaces 16-bit white with 255. */
const eightBitReader: MaskReader = {
  levels: (mask) => rawReader.levels(mask).map((level) => (hasWideWhite(mask) && level === mask.white ? white : level)),
  async read(mask, decode) {
    const png = await decode();
    if (!hasWideWhite(mask)) return png;
    return { ...png, white, values: png.values.map((value) => (value === png.white ? white : value)) };
  },
};

function hasWideWhite(mask: MaskSummary): boolean {
  return mask.kind === 'grey' && mask.white > white && mask.values.includes(mask.white);
}

/** Chooses how to read the masks of a dataset. */
export function maskReader(masks: readonly MaskSummary[]): MaskReader {
  return layerReader(masks) ?? edgeReader(masks) ?? eightBitReader;
}

/** A reader for black shapes on transparent layers; undefined for other masks. */
function layerReader(masks: readonly MaskSummary[]): MaskReader | undefined {
  const ranges = masks.flatMap(({ alpha }) => alpha ?? []);
  if (masks.length - ranges.length > outliersMax(masks.length) || !ranges.some(({ min }) => min === 0))
    return undefined;
  const peaks = ranges.flatMap(({ max }) => (max > 0 ? [max] : [])).sort((a, b) => a - b);
  const opacity = peaks[peaks.length >> 1];
  if (opacity === undefined) return undefined;
  const isObject = (alpha: number): boolean => 2 * alpha >= opacity;
  return {
    levels: (mask) => (mask.alpha ? binaryLevels(Object.values(mask.alpha), isObject) : eightBitReader.levels(mask)),
    read: async (mask, decode) =>
      mask.alpha ? binarize(await decode('alpha'), isObject) : eightBitReader.read(mask, decode),
  };
}

/** A reader for binary masks with intermediate gray levels; undefined for other masks. */
function edgeReader(masks: readonly MaskSummary[]): MaskReader | undefined {
  const outliers = outliersMax(masks.length);
  const count = (has: (mask: MaskSummary) => boolean): number => masks.filter(has).length;
  // Masks of one bit have class indices, unless other masks of the dataset have white.
  if (!masks.some((mask) => mask.white > 1 && mask.values.includes(mask.white))) return undefined;
  const areFromJpeg = count(hasJpegArtifacts) > outliers;
  const hasOnlyEdges = (mask: MaskSummary): boolean => isGrayOnlyAtEdges(mask, areFromJpeg || hasJpegArtifacts(mask));
  const soft = count((mask) => hasOnlyEdges(mask) && graysOf(mask).some((level) => level > classIndexMax));
  const withAreas = count((mask) => !hasOnlyEdges(mask));
  const withIndices = count((mask) => graysOf(mask).length > 0 && Math.max(...graysOf(mask)) <= classIndexMax);
  // Antialiasing produces far more levels than a dataset has classes.
  const isAntialiased = soft > withAreas && new Set(masks.flatMap(graysOf)).size > classIndexMax;
  if ((withAreas > outliers && !isAntialiased) || (withIndices > outliers && soft <= outliers)) return undefined;
  // An outlier with class indices keeps its values, which the legend rejects.
  const isBinary = (mask: MaskSummary): boolean =>
    hasOnlyEdges(mask) && (soft > outliers || mask.values.some((value) => brightness(value, mask) > classIndexMax));
  const isObjectIn = (mask: MaskSummary) => (value: number) => brightness(value, mask) > white / 2;
  return {
    levels: (mask) => (isBinary(mask) ? binaryLevels(mask.values, isObjectIn(mask)) : eightBitReader.levels(mask)),
    read: async (mask, decode) =>
      isBinary(mask) ? binarize(await decode(), isObjectIn(mask)) : eightBitReader.read(mask, decode),
  };
}

/** Returns the gray level from 0 to 255 at any bit depth; -1 for a color that is not gray. */
function brightness(value: number, mask: MaskSummary): number {
  return mask.kind === 'colour' ? levelOf(value, mask) : Math.floor((value * white) / mask.white);
}

/** Returns the levels between black and white. */
function graysOf(mask: MaskSummary): number[] {
  return mask.values.map((value) => brightness(value, mask)).filter((level) => level > 0 && level < white);
}

/** JPEG compression leaves nearly black and nearly white areas, and always some pixels just below white. */
function hasJpegArtifacts(mask: MaskSummary): boolean {
  return graysOf(mask).some((level) => level >= white - jpegTolerance / 2);
}

/** Whether a mask has no color, and gray only at edges. A real class would fill a 3 x 3 pixel square somewhere. */
function isGrayOnlyAtEdges(mask: MaskSummary, isFromJpeg: boolean): boolean {
  const isBlackOrWhite = (level: number): boolean =>
    level === white || (isFromJpeg && (level < jpegTolerance || level > white - jpegTolerance));
  return (
    mask.values.every((value) => brightness(value, mask) >= 0) &&
    mask.solid.every((value) => isBlackOrWhite(brightness(value, mask)))
  );
}

function binaryLevels(values: readonly number[], isWhite: (value: number) => boolean): number[] {
  return [...new Set(values.map((value) => (isWhite(value) ? white : 0)))];
}

/** Thresholds a mask to black and white. */
function binarize(png: PngValues, isWhite: (value: number) => boolean): PngValues {
  const values = new Uint16Array(mapRuns(png.values, (value) => (isWhite(value) ? white : 0)));
  return { ...png, kind: 'grey', white, values };
}
