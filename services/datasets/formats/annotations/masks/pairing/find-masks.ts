// Decides which image files of a folder are masks. A series of files consists of masks if it looks more like masks than
// other files do, and if its paths match images of the same shape. Class folders with equal file names fail the first
// test. Names such as masks/ decide only where the pixels are inconclusive.

import path from 'node:path';
import type { AnnotationSource } from '../../listed-image.ts';
import { hasAspectOfImage } from '../../require-size.ts';
import { losslessFileNames } from '../decode-mask.ts';
import { evenly, findSeries, looks, type Series } from './file-series.ts';
import { matchPaths, type PathMatches } from './match-paths.ts';
import { folderWords, isImageWord, isRoleWord, nameTokens } from './path-words.ts';

export interface FoundMasks extends PathMatches {
  /** The files that are not masks, in the order of the listing. */
  readonly images: readonly string[];
  readonly series: readonly Series[];
}

interface Evidence {
  readonly source: AnnotationSource;
  /** Whether a path calls its file a mask. */
  readonly isNamed: (file: string) => boolean;
}

/** Returns the masks among `files` with their images; null if there are none. */
export async function findMasks(files: readonly string[], { source, isNamed }: Evidence): Promise<FoundMasks | null> {
  const all = await findSeries(files, { root: source.root, isNamed });
  const plainest = all.reduce((least, { look }) => Math.min(least, look), Number.POSITIVE_INFINITY);
  const standsOut = ({ look }: Series): boolean => look > Math.max(plainest, looks.unknown);
  // A dataset's own folder may be named after masks.
  const areAllNamed = all.every((one) => one.isNamed);
  const named = areAllNamed ? [] : all.filter((one) => one.isNamed);
  const byName = await confirm(matchSeries(files, named), source);
  const labeled = new Set([...byName.imagesOf.values()].flat());
  const others = all.filter(
    (one) => !named.includes(one) && standsOut(one) && !one.files.some((file) => labeled.has(file)),
  );
  const candidates = [...byName.series, ...others.map((one) => ({ ...one, isNamed: false }))];
  const found = others.length === 0 ? byName : await confirm(matchSeries(files, candidates), source);
  return found.series.length === 0 ? null : found;
}

/** Matches the files of some series with all other files. */
export function matchSeries(
  files: readonly string[],
  series: readonly Series[],
): FoundMasks & { files: readonly string[] } {
  const isMask = new Set(series.flatMap((one) => one.files));
  const [images, masks] = [files.filter((file) => !isMask.has(file)), files.filter((file) => isMask.has(file))];
  const { imagesOf: together, ambiguous } = matchPaths(masks.length === 0 ? [] : images, masks);
  const imagesOf = new Map(together);
  // The words of one series can hide the roles from another, as 21_training_mask.gif does for 21_manual.gif.
  const isUnmatched = (file: string): boolean => !together.has(file) && !ambiguous.has(file);
  const unmatched = series.flatMap((one) => (!one.isNamed && one.files.every(isUnmatched) ? one.files : []));
  if (together.size > 0 && unmatched.length > 0)
    for (const [mask, found] of matchPaths(images, unmatched).imagesOf) imagesOf.set(mask, found);
  return { files, images, series, imagesOf, ambiguous };
}

/** Returns the matches without the series that turn out to be images. */
async function confirm(found: ReturnType<typeof matchSeries>, source: AnnotationSource): Promise<FoundMasks> {
  const confirmed: Series[] = [];
  for (const one of found.series) if (await areMasks(one, found, source)) confirmed.push(one);
  return confirmed.length === found.series.length ? found : matchSeries(found.files, confirmed);
}

/** Number of masks whose shape is compared with their image's. */
const comparedMasksMax = 3;

async function areMasks(
  { files, isNamed, look }: Series,
  found: FoundMasks,
  source: AnnotationSource,
): Promise<boolean> {
  const isLossless = losslessFileNames.test(files[0] as string);
  const looksLikeMasks = look > looks.unknown || (look === looks.unknown && isLossless);
  if (isNamed && looksLikeMasks && isLossless) return true;
  const matched = files.filter((file) => found.imagesOf.has(file));
  if (2 * matched.length <= files.length) return false;
  const imageOf = (mask: string): string => found.imagesOf.get(mask)?.[0] as string;
  if (isNamed) return looksLikeMasks || matched.every((mask) => isDerivedFrom(imageOf(mask), mask, source));
  const sizeOf = (file: string) => source.of.sizeOf?.(path.join(source.root, file));
  const fitting = evenly(matched, comparedMasksMax).map(async (mask) => {
    const [maskSize, imageSize] = [await sizeOf(mask), await sizeOf(imageOf(mask))];
    return maskSize && imageSize && hasAspectOfImage(maskSize, imageSize);
  });
  return 2 * (await Promise.all(fitting)).filter(Boolean).length > fitting.length;
}

/**
 * Whether the paths alone make a file the mask of an image. They do not for the stereo pair 1_l.jpg and 1_r.jpg, nor for
 * the classes with_mask/ and bare/ unless the task is segmentation.
 */
function isDerivedFrom(image: string, mask: string, { wanted }: AnnotationSource): boolean {
  if (path.posix.dirname(image) === path.posix.dirname(mask))
    return nameTokens(image).every((token) => nameTokens(mask).includes(token) || isRoleWord(token));
  const ownFolders = folderWords(image).filter((word) => !folderWords(mask).includes(word));
  return wanted === 'masks' || ownFolders.some(isImageWord);
}
