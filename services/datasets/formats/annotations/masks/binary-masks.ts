// Thresholds binary masks to pure black and white. Programs save them with antialiased edges, JPEG artifacts, black
// shapes on a transparent layer, or 16 bits, and the gray levels would otherwise become classes. The encoding is
// inferred from several masks, because one is not enough.

import type { PngValues } from './png-values.ts';

type ReadMask = (file: string, part?: 'colour' | 'alpha') => Promise<PngValues>;

export interface MaskReader {
  /** The masks that were examined. */
  readonly examples: readonly PngValues[];
  readonly read: (file: string) => Promise<PngValues>;
}

/** Chooses how to read the masks. `files` is a sample of them, and `read` returns raw values. */
export async function maskReader(files: readonly string[], read: ReadMask): Promise<MaskReader> {
  const raw = await Promise.all(files.map((file) => read(file)));
  const found = (await layerReader(raw, files, read)) ?? edgeReader(raw, read);
  if (found) return { examples: await Promise.all(files.map(found)), read: found };
  return { examples: raw.map(withEightBitWhite), read: async (file) => withEightBitWhite(await read(file)) };
}

/** A reader for black shapes on transparent layers; undefined for other masks. */
async function layerReader(
  raw: readonly PngValues[],
  files: readonly string[],
  read: ReadMask,
): Promise<MaskReader['read'] | undefined> {
  if (!raw.every(({ hasAlpha, values }) => hasAlpha && values.every((value) => value === 0))) return undefined;
  const levels = new Set<number>();
  for (const file of files) for (const level of new Set((await read(file, 'alpha')).values)) levels.add(level);
  if (levels.size < 2 || !levels.has(0)) return undefined;
  const maxAlpha = Math.max(...levels);
  return async (file) => binarize(await read(file, 'alpha'), (level) => 2 * level >= maxAlpha);
}

/** A reader for binary masks with intermediate gray levels; undefined for other masks. */
function edgeReader(raw: readonly PngValues[], read: ReadMask): MaskReader['read'] | undefined {
  // Masks with only 0 and 1 may contain class indices.
  if (raw.every(({ values }) => values.every((value) => value <= 1))) return undefined;
  const levels = new Set(raw.flatMap((png) => [...new Set(png.values)].map((value) => grayLevel(value, png))));
  const grays = [...levels].filter((level) => level > 0 && level < white);
  if (levels.has(-1) || !levels.has(white) || (grays.length > 0 && Math.max(...grays) <= classIndexMax))
    return undefined;
  // JPEG compression leaves nearly black and nearly white areas, and always some pixels just below white.
  const hasJpegArtifacts = grays.some((level) => level >= white - jpegTolerance / 2);
  const isEdge = (level: number): boolean =>
    hasJpegArtifacts && (level < jpegTolerance || level > white - jpegTolerance);
  if (!raw.every((png) => isGrayOnlyAtEdges(png, isEdge))) return undefined;
  // A mask outside the sample may still contain class indices, which the legend rejects.
  const isBinary = (png: PngValues): boolean =>
    isGrayOnlyAtEdges(png, isEdge) &&
    (grays.length > 0 || png.values.some((value) => grayLevel(value, png) > classIndexMax));
  return async (file) => {
    const png = await read(file);
    return isBinary(png) ? binarize(png, (value) => grayLevel(value, png) > white / 2) : withEightBitWhite(png);
  };
}

const white = 255;
/** Gray levels up to this value may be class indices. */
const classIndexMax = 63;
/** Maximum deviation from black or white that counts as a JPEG artifact. */
const jpegTolerance = 32;

/** Returns the gray level from 0 to 255; -1 for a color that is not gray. */
function grayLevel(value: number, png: PngValues): number {
  if (png.kind === 'colour') return value % 0x010101 === 0 ? value / 0x010101 : -1;
  return Math.floor((value * white) / png.white);
}

/** Whether gray occurs only at edges. A real class would fill a 3 x 3 pixel square somewhere. */
function isGrayOnlyAtEdges(png: PngValues, isEdge: (level: number) => boolean): boolean {
  const { values, width, height } = png;
  for (let y = 1; y < height - 1; y++) {
    for (let x = 1; x < width - 1; x++) {
      const at = y * width + x;
      const value = values[at] as number;
      if (value === 0 || value !== values[at - 1] || value !== values[at + 1]) continue;
      const level = grayLevel(value, png);
      if (level === white || isEdge(level)) continue;
      const rows = [at - width, at + width];
      if (rows.every((row) => [row - 1, row, row + 1].every((index) => values[index] === value))) return false;
    }
  }
  return true;
}

/** Thresholds a mask to black and white. */
function binarize(png: PngValues, isWhite: (value: number) => boolean): PngValues {
  const top = png.kind === 'colour' ? png.white : white;
  return { ...png, white: top, values: png.values.map((value) => (isWhite(value) ? top : 0)) };
}

/** Replaces 16-bit white with 255, the value for unlabeled pixels in a class index mask. */
function withEightBitWhite(png: PngValues): PngValues {
  if (png.kind !== 'grey' || png.white <= white || !png.values.includes(png.white)) return png;
  return { ...png, white, values: png.values.map((value) => (value === png.white ? white : value)) };
}
