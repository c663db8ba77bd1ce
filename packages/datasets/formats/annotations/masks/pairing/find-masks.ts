// Decides which image files of a folder are masks. A series of files consists of masks if it looks more like masks than
// other files do, and if its paths match images of the same shape. Class folders with equal file names fail the first
// test. Names such as masks/ decide only where the pixels are inconclusive.

import path from 'node:path';
import { spread } from '../../../shared/typical.ts';
import type { AnnotationSource } from '../../listed-image.ts';
import { isInClassFolder } from '../../pair-files.ts';
import { hasAspectOfImage } from '../../require-size.ts';
import { losslessFileNames } from '../decode-mask.ts';
import { appearances, findSeries, type Series } from './file-series.ts';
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
  const plainest = all.reduce((least, { appearance }) => Math.min(least, appearance), Number.POSITIVE_INFINITY);
  const standsOut = ({ appearance }: Series): boolean => appearance > Math.max(plainest, appearances.unknown);
  /** Returns the matches without the series that turn out to be images. */
  const confirm = async (candidates: readonly Series[]): Promise<FoundMasks> => {
    const found = matchSeries(files, candidates);
    const confirmed: Series[] = [];
    for (const one of candidates)
      if (one.isNamed ? isNameCredible(one, found, { source, standsOut }) : await fitsImages(one, found, source))
        confirmed.push(one);
    return confirmed.length === candidates.length ? found : matchSeries(files, confirmed);
  };
  // A dataset's own folder may be named after masks.
  const named = all.every((one) => one.isNamed) ? [] : all.filter((one) => one.isNamed);
  const byName = await confirm(named);
  const labeled = new Set([...byName.imagesOf.values()].flat());
  const others = all
    .filter((one) => !named.includes(one) && standsOut(one) && !one.files.some((file) => labeled.has(file)))
    .map((one) => ({ ...one, isNamed: false }));
  const found = others.length === 0 ? byName : await confirm([...byName.series, ...others]);
  if (found.series.length > 0) return found;
  // The task needs masks, so the reader should explain what is wrong with the only candidates.
  const isLastResort = source.wanted === 'masks' && others.length > 0 && !files.some(isNamed);
  return isLastResort ? matchSeries(files, others) : null;
}

/** Matches the files of some series with all other files. */
export function matchSeries(files: readonly string[], series: readonly Series[]): FoundMasks {
  const isMask = new Set(series.flatMap((one) => one.files));
  const [images, masks] = [files.filter((file) => !isMask.has(file)), files.filter((file) => isMask.has(file))];
  const { imagesOf: together, ambiguous } = matchPaths(masks.length === 0 ? [] : images, masks);
  const imagesOf = new Map(together);
  // The words of one series can hide the roles from another, as 21_training_mask.gif does for 21_manual.gif.
  const isUnmatched = (file: string): boolean => !together.has(file) && !ambiguous.has(file);
  const unmatched = series.flatMap((one) => (!one.isNamed && one.files.every(isUnmatched) ? one.files : []));
  if (together.size > 0 && unmatched.length > 0)
    for (const [mask, found] of matchPaths(images, unmatched).imagesOf) imagesOf.set(mask, found);
  return { images, series, imagesOf, ambiguous };
}

/** Returns the images of a series' files as pairs; none unless most files have an image. */
function pairsOf({ files }: Series, { imagesOf }: FoundMasks): { readonly image: string; readonly mask: string }[] {
  const pairs = files.flatMap(
    (mask) =>
      imagesOf
        .get(mask)
        ?.slice(0, 1)
        .map((image) => ({ image, mask })) ?? [],
  );
  return 2 * pairs.length > files.length ? pairs : [];
}

/** Number of masks whose shape is compared with their image's. */
const comparedMasksMax = 3;

/** Whether most files of a series have an image of the same shape. */
async function fitsImages(series: Series, found: FoundMasks, { root, of }: AnnotationSource): Promise<boolean> {
  const fitting = spread(pairsOf(series, found), comparedMasksMax).map(async ({ image, mask }) => {
    const [maskSize, imageSize] = await Promise.all([mask, image].map((file) => of.sizeOf?.(path.join(root, file))));
    return maskSize && imageSize && hasAspectOfImage(maskSize, imageSize);
  });
  return 2 * (await Promise.all(fitting)).filter(Boolean).length > fitting.length;
}

/** Whether files that are called masks are masks, and not a class such as with_mask/. */
function isNameCredible(
  series: Series,
  found: FoundMasks,
  { source, standsOut }: { readonly source: AnnotationSource; readonly standsOut: (series: Series) => boolean },
): boolean {
  const { files, appearance } = series;
  if (appearance !== appearances.photo && losslessFileNames.test(files[0] as string)) {
    // Such masks need no image, because the reader reports the ones that lack it.
    const classes = new Set(found.images.filter(isInClassFolder).map((image) => image.split('/')[0]));
    const areAmbiguous = files.every((file) => found.ambiguous.has(file));
    if (source.wanted === 'masks' || classes.size === 0) return true;
    if (standsOut(series) && (classes.size === 1 || areAmbiguous)) return true;
  }
  const pairs = pairsOf(series, found);
  return (
    pairs.length > 0 && (standsOut(series) || pairs.every(({ image, mask }) => isDerivedFrom(image, mask, source)))
  );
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
