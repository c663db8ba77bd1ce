// Reads PNG segmentation masks: one per image, with a class index or class color in every pixel.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { skipFiles } from '../../shared/skip-files.ts';
import { annotationFormat } from '../annotation-format.ts';
import { namesInCvat } from '../cvat.ts';
import { imageList } from '../image-list.ts';
import type { AnnotationSource, ListedAnnotations } from '../listed-image.ts';
import { pairFiles } from '../pair-files.ts';
import { readImageSets } from '../splits/image-sets.ts';
import { maskReader } from './binary-masks.ts';
import { maskSize } from './draw-mask.ts';
import { colorFile, findMaskLegend } from './mask-legend.ts';
import { type PngValues, pngValues } from './png-values.ts';
import { maskWriter } from './write-masks.ts';

/** Folder and file name patterns that identify masks. */
const maskFolder =
  /(^|[^a-z])(masks?|ann_dir|segmentationclass(png)?|annotations?|annots?|labels?|gt|groundtruth|trimaps?)([^a-z]|$)/i;
const maskName = /(^(mask|label|seg|gt)[ _-]|[ _.-](masks?|labels?|seg|segmentation|gt|l)$)/i;
/** Folders of instance masks and of visualizations, which are skipped. */
const noMask = /(^|\/)(SegmentationObject\w*|SegmentationClassVisualization)\//i;

export const masks = annotationFormat('PNG masks', [maskWriter], async (source) => {
  const { root } = source;
  const images = source.pictures.filter((file) => !noMask.test(file));
  rejectPerObjectMasks(source);
  const found = await masksAmong(images, source);
  const [first] = found;
  if (first === undefined) return null;
  requirePngMasks(found, source);
  const isMask = new Set(found);
  const pairs = pairFiles(
    images.filter((file) => !isMask.has(file)),
    found,
  );
  const sampledMasks = evenly(pairs.labelled, examinedMax).map(({ labels }) => path.join(root, labels));
  const usesRawValues = source.isAsBefore || colorFile(source) !== undefined;
  const { examples, read: valuesOf } = usesRawValues
    ? { examples: await Promise.all(sampledMasks.map((file) => valuesIn(file))), read: valuesIn }
    : await maskReader(sampledMasks, valuesIn);
  const legend = await findMaskLegend(source, examples);
  const listed = imageList(source, {
    pairs,
    read: async (file): Promise<ListedAnnotations> => {
      const { whole, width, height, ...png } = await valuesOf(file);
      const { values, names } = legend.read({ whole, width, height, ...png }, file);
      return { kind: 'mask', width, height, values, names, size: whole };
    },
    ...(await readImageSets(source, { pictures: pairs.pictures })),
    names: legend.names,
    warnings: legend.warnings,
    whyEmpty: 'expected masks that contain more than background',
  });
  const vocFiles = source.files.filter((file) => /(^|\/)Annotations\/.*\.xml$/.test(file));
  if (/SegmentationClass/.test(first)) skipFiles(vocFiles, source, { name: 'labels of other tasks', isMetadata: true });
  return { ...listed, atOnce: 4 };
});

/** Maximum number of masks that are decoded to infer their encoding. */
const examinedMax = 24;

function evenly<T>(all: readonly T[], count: number): T[] {
  const step = Math.max(1, all.length / count);
  return Array.from({ length: Math.min(count, all.length) }, (_, i) => all[Math.floor(i * step)] as T);
}

/** Returns the images that are masks. If no name identifies a mask, a PNG next to a JPEG of the same name is one. */
async function masksAmong(images: readonly string[], source: AnnotationSource): Promise<string[]> {
  const stemOf = (file: string): string => file.slice(0, -path.posix.extname(file).length);
  const inFolders = images.filter((file) => maskFolder.test(path.posix.dirname(file)));
  const namedLikeMasks = images.filter((file) => maskName.test(path.posix.basename(stemOf(file))));
  const all = new Set([...inFolders, ...(arePhotographs(namedLikeMasks, images) ? [] : namedLikeMasks)]);
  const labeled = all.size > 0 && !source.isAsBefore ? await namesInCvat(source) : new Set();
  const named = images.filter((file) => all.has(file) && !labeled.has(path.posix.basename(file)));
  if (named.length > 0) return named.length < images.length ? named : [];
  const photographs = new Set(images.filter((file) => /\.jpe?g$/i.test(file)).map(stemOf));
  return images.filter((file) => /\.png$/i.test(file) && photographs.has(stemOf(file)));
}

/**
 * Whether JPEGs match a mask pattern only by chance, as a_l.jpg might. That is assumed if some of them pair with no
 * image.
 */
function arePhotographs(namedLikeMasks: readonly string[], images: readonly string[]): boolean {
  if (!namedLikeMasks.some((file) => /\.jpe?g$/i.test(file))) return false;
  const names = new Set(namedLikeMasks);
  const others = images.filter((file) => !names.has(file));
  return pairFiles(others, namedLikeMasks).labelled.length < namedLikeMasks.length;
}

/** Rejects per-object masks whose file names do not identify their image or class. */
function rejectPerObjectMasks({ pictures: images, files, root, field }: AnnotationSource): void {
  const single = images.find((file) => /^Masks\/.+_mask_\d+\.png$/.test(file));
  if (single !== undefined && files.some((file) => file.endsWith('.xml'))) {
    const what = `${single}, a per-object mask from CVAT's "LabelMe" export`;
    throw new ThawError('DataInvalid', `${field}: ${root}: found ${what}; expected the "Segmentation mask" export`);
  }
  const brush = images.find((file) => /(^|\/)task-\d+-annotation-\d+-/.test(file));
  if (brush !== undefined) {
    const what = `${brush}, which is named after a task instead of its image`;
    const expected = 'expected the "Brush labels to COCO" export of Label Studio';
    throw new ThawError('DataInvalid', `${field}: ${root}: found ${what}; ${expected}`);
  }
}

function requirePngMasks(found: readonly string[], { root, field }: AnnotationSource): void {
  const other = found.find((file) => !/\.png$/i.test(file));
  if (other === undefined) return;
  const why = /\.jpe?g$/i.test(other) ? ', whose pixel values JPEG compression has changed' : '';
  throw new ThawError('DataInvalid', `${field}: ${root}: found the mask ${other}${why}; expected masks saved as PNG`);
}

async function valuesIn(file: string, part?: 'colour' | 'alpha'): Promise<PngValues> {
  return pngValues(await readFile(file), maskSize, part).catch((cause: Error) => {
    throw new ThawError('DataInvalid', `${file}: found ${cause.message}`, { cause });
  });
}
