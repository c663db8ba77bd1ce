// Reads masks that are pictures: a PNG for each picture, in which every pixel has the number or the colour of a class.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { namesInCvat } from '../cvat.ts';
import type { Listed, RegionSource } from '../listed-picture.ts';
import { pairFiles } from '../pair-files.ts';
import { pictureList } from '../picture-list.ts';
import { regionFormat } from '../region-format.ts';
import { readImageSets } from '../splits/image-sets.ts';
import { maskSize } from './draw-mask.ts';
import { colourFile, findMaskLegend } from './mask-legend.ts';
import { type PngValues, pngValues } from './png-values.ts';
import { maskReader } from './two-tone.ts';
import { maskWriter } from './write-masks.ts';

/** Names of folders and files by which masks are recognised. */
const maskFolder =
  /(^|[^a-z])(masks?|ann_dir|segmentationclass(png)?|annotations?|annots?|labels?|gt|groundtruth|trimaps?)([^a-z]|$)/i;
const maskName = /(^(mask|label|seg|gt)[ _-]|[ _.-](masks?|labels?|seg|segmentation|gt|l)$)/i;
/** Folders with masks of single objects, and with coloured masks for people to look at. */
const noMask = /(^|\/)(SegmentationObject\w*|SegmentationClassVisualization)\//i;

export const masks = regionFormat('masks as PNG', [maskWriter], async (source) => {
  const { root } = source;
  const pictures = source.pictures.filter((file) => !noMask.test(file));
  requireOwnNames(source);
  const found = await masksAmong(pictures, source);
  const [first] = found;
  if (first === undefined) return null;
  requireMasks(found, source);
  const isMask = new Set(found);
  const pairs = pairFiles(
    pictures.filter((file) => !isMask.has(file)),
    found,
  );
  const some = evenly(pairs.labelled, examinedMax).map(({ labels }) => path.join(root, labels));
  const isAsItIs = source.isAsBefore || colourFile(source) !== undefined;
  const { examples, read: valuesOf } = isAsItIs
    ? { examples: await Promise.all(some.map((file) => valuesIn(file))), read: valuesIn }
    : await maskReader(some, valuesIn);
  const legend = await findMaskLegend(source, examples);
  const listed = pictureList(source, {
    pairs,
    read: async (file): Promise<Listed> => {
      const { whole, width, height, ...png } = await valuesOf(file);
      const { values, names } = legend.read({ whole, width, height, ...png }, file);
      return { kind: 'mask', width, height, values, names, size: whole };
    },
    ...(await readImageSets(source, { pictures: pairs.pictures })),
    names: legend.names,
    warnings: legend.warnings,
    whyEmpty: 'expected masks that show more than background',
  });
  return { ...listed, atOnce: 4 };
});

const examinedMax = 24;

function evenly<T>(all: readonly T[], count: number): T[] {
  const step = Math.max(1, all.length / count);
  return Array.from({ length: Math.min(count, all.length) }, (_, i) => all[Math.floor(i * step)] as T);
}

/** The pictures that are masks. Where none is called a mask, a PNG beside a photograph of the same name is one. */
async function masksAmong(pictures: readonly string[], source: RegionSource): Promise<string[]> {
  const stemOf = (file: string): string => file.slice(0, -path.posix.extname(file).length);
  const inFolders = pictures.filter((file) => maskFolder.test(path.posix.dirname(file)));
  const called = pictures.filter((file) => maskName.test(path.posix.basename(stemOf(file))));
  const all = new Set([...inFolders, ...(arePhotographs(called, pictures) ? [] : called)]);
  const labelled = all.size > 0 && !source.isAsBefore ? await namesInCvat(source) : new Set();
  const named = pictures.filter((file) => all.has(file) && !labelled.has(path.posix.basename(file)));
  if (named.length > 0) return named.length < pictures.length ? named : [];
  const photographs = new Set(pictures.filter((file) => /\.jpe?g$/i.test(file)).map(stemOf));
  return pictures.filter((file) => /\.png$/i.test(file) && photographs.has(stemOf(file)));
}

/** Whether JPEGs are called like masks by chance, as a_l.jpg may be: some belong to no other picture. */
function arePhotographs(called: readonly string[], pictures: readonly string[]): boolean {
  if (!called.some((file) => /\.jpe?g$/i.test(file))) return false;
  const names = new Set(called);
  const others = pictures.filter((file) => !names.has(file));
  return pairFiles(others, called).labelled.length < called.length;
}

/** Refuses masks of single objects, whose names do not tell which picture or which class they belong to. */
function requireOwnNames({ pictures, files, root, field }: RegionSource): void {
  const single = pictures.find((file) => /^Masks\/.+_mask_\d+\.png$/.test(file));
  if (single !== undefined && files.some((file) => file.endsWith('.xml'))) {
    const what = `${single}, which is the mask of one object, in CVAT's export "LabelMe"`;
    throw new ThawError('DataInvalid', `${field}: ${root}: found ${what}; expected its export "Segmentation mask"`);
  }
  const brush = pictures.find((file) => /(^|\/)task-\d+-annotation-\d+-/.test(file));
  if (brush !== undefined) {
    const what = `${brush}, which is called after a task and not after its picture`;
    const expected = 'expected the export "Brush labels to COCO" of Label Studio';
    throw new ThawError('DataInvalid', `${field}: ${root}: found ${what}; ${expected}`);
  }
}

function requireMasks(found: readonly string[], { root, field }: RegionSource): void {
  const other = found.find((file) => !/\.png$/i.test(file));
  if (other === undefined) return;
  const why = /\.jpe?g$/i.test(other) ? ', in which the values of a mask are not what they were' : '';
  throw new ThawError('DataInvalid', `${field}: ${root}: found the mask ${other}${why}; expected masks saved as PNG`);
}

async function valuesIn(file: string, part?: 'colour' | 'alpha'): Promise<PngValues> {
  return pngValues(await readFile(file), maskSize, part).catch((cause: Error) => {
    throw new ThawError('DataInvalid', `${file}: found ${cause.message}`, { cause });
  });
}
