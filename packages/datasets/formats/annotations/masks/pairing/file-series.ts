// Groups image files into series whose paths follow one pattern, and determines from a few files of each series whether
// it contains photographs or masks.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import pMap from 'p-map';
import { readFile } from '../../../../storage/mounts.ts';
import { spread } from '../../../shared/typical.ts';
import { decodeMask, losslessFileNames } from '../decode-mask.ts';
import { distinctValues, levelOf, masksAtOnce } from '../legend/mask-summary.ts';
import type { PngValues } from '../png-values.ts';
import { folderWords, hasLetter, isRoleWord, nameTokens, recurringWords, runsOf } from './path-words.ts';

/** What the pixels suggest. Larger values are more typical of masks. */
export const appearances = { photo: 0, unknown: 1, colorMask: 2, grayMask: 3 } as const;
export type Appearance = (typeof appearances)[keyof typeof appearances];

export interface Series {
  readonly files: readonly string[];
  /** Whether the paths call the files masks. */
  readonly isNamed: boolean;
  readonly appearance: Appearance;
}

/** Number of series whose files are opened, the largest first. */
const inspectedSeriesMax = 200;
/** Number of files that decide the look of a series by majority. */
const inspectedFilesMax = 3;

/** `files` are relative to `root`. */
export async function findSeries(
  files: readonly string[],
  { root, isNamed }: { readonly root: string; readonly isNamed: (file: string) => boolean },
): Promise<Series[]> {
  const wordsOf = new Map<string, string[]>();
  for (const inFolder of groupBy(files, path.posix.dirname).values()) {
    const folder = folderWords(inFolder[0] as string).map((word) => `${word}/`);
    for (const file of inFolder) wordsOf.set(file, [...folder, ...nameTokens(file).flatMap(runsOf).filter(isNameWord)]);
  }
  const recurring = recurringWords([...wordsOf.values()]);
  const patternOf = (file: string): string => {
    const words = wordsOf.get(file)?.filter((word) => recurring.has(word) || isRoleWord(word));
    return `${words} ${path.posix.extname(file).toLowerCase()} ${isNamed(file)}`;
  };
  const groups = [...groupBy(files, patternOf).values()].sort((one, other) => other.length - one.length);
  const inspect = async ([rank, group]: [number, string[]]): Promise<Series> => {
    const isInspected = groups.length > 1 && rank < inspectedSeriesMax;
    const sample = spread(group, isInspected ? inspectedFilesMax : 0).map((file) => path.join(root, file));
    return { files: group, isNamed: isNamed(group[0] as string), appearance: await appearanceOfSeries(sample) };
  };
  return pMap(groups.entries(), inspect, { concurrency: masksAtOnce });
}

/** Hexadecimal ids have many short runs of letters, which would break a series into hundreds. */
function isNameWord(word: string): boolean {
  return hasLetter(word) && !/^[a-f]+$/.test(word);
}

async function appearanceOfSeries(files: readonly string[]): Promise<Appearance> {
  const found: FileAppearance[] = [];
  for (const file of files) found.push(await appearanceOfFile(file).catch(() => ({ appearance: appearances.unknown })));
  const appearance = found.map((one) => one.appearance).sort()[found.length >> 1] ?? appearances.unknown;
  if (appearance !== appearances.colorMask) return appearance;
  // The masks of a dataset have colors in common, unlike drawings.
  const colors = found.flatMap(({ values = [] }) => values);
  if (found.length === 1) return appearances.unknown;
  return new Set(colors).size < colors.length ? appearance : appearances.photo;
}

interface FileAppearance {
  readonly appearance: Appearance;
  /** The distinct pixel values of a mask. */
  readonly values?: readonly number[];
}

/** An image with at most this many values is a mask, however fine its structures are. */
const fewValuesMax = 4;
/** Minimum fraction of a mask's foreground pixels that repeat their left neighbor. */
const flatFractionMin = 0.6;

async function appearanceOfFile(file: string): Promise<FileAppearance> {
  if (!losslessFileNames.test(file)) return { appearance: await appearanceOfLossyFile(file) };
  const png = await decodeMask(await readFile(file), file);
  const values = distinctValues(png);
  if (values.length === 1)
    return {
      appearance: values[0] === 0 || png.kind !== 'colour' ? appearances.grayMask : appearances.unknown,
      values,
    };
  const isGray = values.every((value) => levelOf(value, png) >= 0);
  const { foreground, flat } = countPixels(png);
  if (values.length <= fewValuesMax || flat >= flatFractionMin * foreground)
    return { appearance: isGray ? appearances.grayMask : appearances.colorMask, values };
  // Thin antialiased shapes on black resemble a medical scan.
  return { appearance: isGray && 2 * foreground < png.values.length ? appearances.unknown : appearances.photo };
}

/** Counts the pixels that are not black, and those of them that repeat their left neighbor. */
function countPixels({ values }: PngValues): { readonly foreground: number; readonly flat: number } {
  let [foreground, flat] = [0, 0];
  for (let i = 1; i < values.length; i++) {
    if (values[i] === 0) continue;
    foreground += 1;
    if (values[i] === values[i - 1]) flat += 1;
  }
  return { foreground, flat };
}

const thumbnailSide = 64;
/** Maximum deviation from black or white in a binary mask that was saved as JPEG, away from its edges. */
const lossyTolerance = 16;
const bilevelFractionMin = 0.9;

/** Recognizes binary masks in lossy files, so that they are rejected as masks and not read as a class of images. */
async function appearanceOfLossyFile(file: string): Promise<Appearance> {
  const { default: sharp } = await import('sharp');
  const small = sharp(file).resize(thumbnailSide, thumbnailSide, { fit: 'fill', kernel: 'nearest' });
  const pixels = await small.removeAlpha().raw().toBuffer();
  const dark = pixels.filter((level) => level <= lossyTolerance).length;
  const bright = pixels.filter((level) => level >= 255 - lossyTolerance).length;
  const gray = pixels.length - dark - bright;
  // A dark photograph is mostly black too, but has more gray than white.
  return dark + bright >= bilevelFractionMin * pixels.length && dark > 0 && bright >= gray
    ? appearances.grayMask
    : appearances.photo;
}
