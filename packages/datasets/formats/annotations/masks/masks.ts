// The dataset format of segmentation masks: image files with a class index or class color in every pixel.

import path from 'node:path';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { background } from '@thaw/common/labels/label.ts';
import { type LabelWriter, labelOf, type SuggestedSample } from '../../label-writer.ts';
import { withoutExtension } from '../../shared/path-parts.ts';
import { annotationFormat } from '../annotation-format.ts';
import { normalizeClassName } from '../classes/reserved-classes.ts';
import { namesInCvat } from '../cvat.ts';
import type { AnnotationSource } from '../listed-image.ts';
import { listMaskFiles } from './mask-files.ts';
import { findMaskTables } from './mask-table.ts';
import { appearances } from './pairing/file-series.ts';
import { findMasks, matchSeries } from './pairing/find-masks.ts';
import { isCalledMask } from './pairing/path-words.ts';
import { publishedDataset } from './published-datasets.ts';
import { vocColor, voidColor } from './voc-colors.ts';

/** Writes segmentation masks as color PNGs with a labelmap.txt, which is CVAT's "Segmentation mask" format. */
export const maskWriter: LabelWriter = {
  name: 'masks',
  of: 'masks',
  copyTo: ({ name }) => `JPEGImages/${name}`,
  *write(samples, { classes }) {
    // The background is always black, whatever its class index in the model.
    const objects = classes.filter((name) => normalizeClassName(name) !== background);
    const colors = classes.map((name) => vocColor(objects.indexOf(name) + 1));
    const lines = [background, ...objects].map((name, i) => `${checkedName(name)}:${rgbOf(vocColor(i)).join(',')}::\n`);
    yield { path: 'labelmap.txt', content: lines.join('') };
    const stems = samples.map(({ name }) => `${withoutExtension(name)}\n`);
    yield { path: 'ImageSets/Segmentation/default.txt', content: stems.join('') };
    for (const sample of samples) {
      yield { path: `SegmentationClass/${withoutExtension(sample.name)}.png`, content: pngOf(sample, colors) };
    }
  },
};

const title = 'PNG masks';

/** Datasets in which the names of some files or Parquet columns announce masks. */
export const masks = annotationFormat(title, [maskWriter], async (source) => {
  rejectPerObjectMasks(source);
  const published = await publishedDataset(source);
  const files = candidateFiles(source);
  if (published?.masks) {
    const { masks: pattern, extras } = published;
    const series = {
      files: files.filter((file) => pattern.test(file)),
      isNamed: true,
      appearance: appearances.grayMask,
    };
    const needed = files.filter((file) => pattern.test(file) || !extras?.test(file));
    return () => listMaskFiles(matchSeries(needed, [series]), source, published);
  }
  const named = await namedMasks(files, source);
  if (named.size === 0) return findMaskTables(source);
  const needed = files.filter((file) => !published?.extras?.test(file));
  const found = await findMasks(needed, { source, isNamed: (file) => named.has(file) });
  return found && (() => listMaskFiles(found, source, published));
});

/** Masks that only their pixels identify. Any other annotations of the same images take precedence. */
export const unnamedMasks = annotationFormat(title, [maskWriter], async (source) => {
  const files = candidateFiles(source);
  if ((await namedMasks(files, source)).size > 0) return null;
  const found = await findMasks(files, { source, isNamed: () => false });
  return found && (() => listMaskFiles(found, source));
});

/** Returns the image files without the instance masks and visualizations of exports in Pascal VOC's layout. */
function candidateFiles({ images }: AnnotationSource): string[] {
  return images.filter((file) => !/(^|\/)(SegmentationObject\w*|SegmentationClassVisualization)\//i.test(file));
}

/** Returns the files that are called masks. If there are none, a PNG next to a JPEG of the same name is one. */
async function namedMasks(files: readonly string[], source: AnnotationSource): Promise<ReadonlySet<string>> {
  const called = files.filter(isCalledMask);
  const annotated = called.length > 0 ? await namesInCvat(source) : new Set();
  const named = called.filter((file) => !annotated.has(path.posix.basename(file)));
  if (named.length > 0) return new Set(named);
  const photographs = new Set(files.filter((file) => /\.jpe?g$/i.test(file)).map(withoutExtension));
  return new Set(files.filter((file) => /\.png$/i.test(file) && photographs.has(withoutExtension(file))));
}

/** Rejects per-object masks whose file names do not identify their image or class. */
function rejectPerObjectMasks({ images, files, root, field }: AnnotationSource): void {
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

/** Throws NotSupported for a class name that labelmap.txt cannot represent. */
function checkedName(name: string): string {
  if (!/[:\n]|^#/.test(name)) return name;
  const expected = 'expected names that contain no colon and do not start with #';
  throw new ThawError('NotSupported', `--as masks: found the class "${name}"; ${expected}`);
}

async function pngOf(sample: SuggestedSample, colors: readonly number[]): Promise<Uint8Array> {
  const regions = unpackAnnotations(labelOf(sample, 'masks').packed);
  invariant(regions.kind === 'mask', 'a semantic segmentation label is a mask');
  const { width, height, classes } = regions.mask;
  const pixels = new Uint8Array(3 * classes.length);
  for (const [index, label] of classes.entries()) pixels.set(rgbOf(colors[label] ?? voidColor), 3 * index);
  const { default: sharp } = await import('sharp');
  return sharp(pixels, { raw: { width, height, channels: 3 } })
    .png()
    .toBuffer();
}

function rgbOf(color: number): readonly [red: number, green: number, blue: number] {
  return [color >> 16, (color >> 8) & 255, color & 255];
}
