// Reads and writes YOLO label files. Each line contains a class index and a box or polygon in normalized coordinates;
// keypoints follow the box. An image with a missing or empty label file is a background image.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import { previewText } from '@thaw/common/text/decode-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { pMapIterable } from 'p-map';
import { stringify } from 'yaml';
import { readFile } from '../../storage/mounts.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';
import { textOf } from '../records/read-text.ts';
import { withoutExtension } from '../shared/path-parts.ts';
import { annotationFormat } from './annotation-format.ts';
import { type ClassList, findClassList, isClassList } from './classes/class-list.ts';
import { imageList } from './image-list.ts';
import { type AnnotationSource, filesAtOnce, type ListedObject, openedMax } from './listed-image.ts';
import { pairFiles } from './pair-files.ts';
import { accountForYaml, type SplitPath, splitPathsIn } from './splits/data-yaml.ts';
import { readImageSets } from './splits/image-sets.ts';
import { haveSplits } from './splits/predefined-splits.ts';

/** Decimals of a normalized coordinate. Six resolve a hundredth of a pixel in the largest images. */
const decimals = 6;

/**
 * Writes bounding boxes as YOLO label files in the layout of Ultralytics and CVAT. Confidences are omitted, because
 * some readers would interpret a fifth number as part of a polygon.
 */
const yoloWriter: LabelWriter = {
  name: 'yolo',
  of: 'boxes',
  copyTo: ({ name }) => `images/train/${name}`,
  *write(samples, { classes }) {
    const names = new Map(classes.entries());
    yield { path: 'data.yaml', content: stringify({ path: '.', train: 'train.txt', names }) };
    yield { path: 'train.txt', content: linesOf(samples.map(({ name }) => path.posix.join('images/train', name))) };
    for (const sample of samples) {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      const lines = boxes.map(({ name, edges: [left, top, right, bottom] }) => {
        const [x, y] = [(left + right) / 2 / width, (top + bottom) / 2 / height];
        const normalized = [x, y, (right - left) / width, (bottom - top) / height];
        return [classes.indexOf(name), ...normalized.map((coordinate) => coordinate.toFixed(decimals))].join(' ');
      });
      yield { path: `labels/train/${withoutExtension(sample.name)}.txt`, content: linesOf(lines) };
    }
  },
};

function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

export const yolo = annotationFormat('YOLO', [yoloWriter], async (source) => {
  const { root, files, images, field, ledger } = source;
  const pairs = pairFiles(
    images,
    files.filter((file) => /\.txt$/i.test(file) && !isClassList(file)),
  );
  const lost = await filesWithObjects(source, pairs.lost);
  const [first = lost[0]] = pairs.labelled.map(({ labels }) => labels);
  const classes = first === undefined ? null : await findClassList(source);
  const texts = pairs.labelled.slice(0, openedMax).map(({ labels }) => labels);
  const hasObjects = lost.length > 0 || (await filesWithObjects(source, texts)).length > 0;
  if (first === undefined || (!hasObjects && !(classes && (await areEmpty(source, texts))))) return null;
  if (!classes) {
    const found = `found YOLO label files, such as ${first}, but no class names`;
    throw new ThawError(
      'DataInvalid',
      `${field}: ${root}: ${found}; expected a data.yaml with names, or a classes.txt`,
    );
  }
  const splitPaths = await splitPathsOf(classes, source);
  const sets = await readImageSets(source, { images, splitPaths });
  ledger.useFile(classes.file);
  if (/\.ya?ml$/i.test(classes.file)) await accountForYaml(classes.file, sets.splitFiles, ledger);
  if (haveSplits(splitPaths)) ledger.describe({ splits: path.basename(classes.file) });
  const firstLines = (await Promise.all(texts.map((file) => previewOf(file, source)))).join('\n').split('\n');
  const isPose = firstLines.some((line) => hasKeypointsAfterBox(line.trim().split(/\s+/).slice(1).map(Number), false));
  const folders = new Set(pairs.labelled.map(({ image }) => path.posix.dirname(image)));
  return imageList(source, {
    pairs: { ...pairs, lost },
    read: async (file, size) => ({
      kind: 'objects',
      objects: objectsIn(await textOf(file, source, 'YOLO labels'), { file, classes, size, source, isPose }),
    }),
    setOf: sets.setOf,
    splitFiles: sets.splitFiles,
    isInNone: sets.isInNone,
    isBackground: (image) => folders.has(path.posix.dirname(image)),
    names: classes.names.filter((name) => name !== undefined),
    skeletons: classes.points ? [classes.points] : [],
    whyEmpty: 'expected label files with objects; CVAT omits polygons and masks from "YOLO 1.1", so export as COCO',
  });
});

/**
 * Returns the split paths of the data.yaml that lists the classes. A data.yaml in the parent folder is ignored, because
 * it also covers other folders.
 */
async function splitPathsOf({ file }: ClassList, { root, named }: AnnotationSource): Promise<SplitPath[]> {
  const isOwn = file === named || file.startsWith(root + path.sep);
  return isOwn && /\.ya?ml$/i.test(file) ? splitPathsIn(file, root) : [];
}

/** Returns the text files that contain objects. Other text files, such as a README, may be among the labels. */
async function filesWithObjects(source: AnnotationSource, files: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  const read = async (file: string) => ({ file, text: await previewOf(file, source) });
  for await (const { file, text } of pMapIterable(files, read, { concurrency: filesAtOnce }))
    if (/^\s*\d+(\.0+)?([ \t]+[-+.\de]+){4,}\s*$/im.test(text)) found.push(file);
  return found;
}

async function areEmpty(source: AnnotationSource, files: readonly string[]): Promise<boolean> {
  const texts = await Promise.all(files.map((file) => previewOf(file, source)));
  return texts.every((text) => text.trim() === '');
}

/** Reads a file below the root that may or may not be a label file. */
async function previewOf(file: string, { root, encoding }: AnnotationSource): Promise<string> {
  return normalizeNewlines(previewText(await readFile(path.join(root, file)), encoding));
}

interface ImageContext {
  readonly file: string;
  readonly classes: ClassList;
  readonly size: SampleSize;
  readonly source: AnnotationSource;
  /** Whether the first label files have keypoints. */
  readonly isPose: boolean;
}

function objectsIn(text: string, image: ImageContext): ListedObject[] {
  return text.split('\n').flatMap((line, i) => (line.trim() === '' ? [] : [objectIn(line.trim(), i + 1, image)]));
}

/** Largest value accepted as a normalized coordinate; larger values are pixels. */
const normalizedMax = 2;

function objectIn(line: string, number: number, { file, classes, size, source, isPose }: ImageContext): ListedObject {
  const { wanted, ledger } = source;
  const refuse = (expected: string): never => {
    const shown = line.length > 60 ? `${line.slice(0, 60)}…` : line;
    throw new ThawError('DataInvalid', `${file}:${number}: found "${shown}"; expected ${expected}`);
  };
  const [label = -1, ...all] = line.split(/\s+/).map(Number);
  const hasPoints = classes.points || hasKeypointsAfterBox(all, isPose);
  const normalized = hasPoints ? all.slice(0, 4) : all;
  if (all.length > normalized.length && wanted !== 'points') {
    const isMetadata = classes.points !== undefined && all.length === 4 + classes.points.count * classes.points.numbers;
    const remedy = 'keypoints need a matching kpt_shape in data.yaml, and task: keypointDetection';
    ledger.skip({ kind: 'annotation', name: 'keypoint', location: `${file}:${number}`, isMetadata, remedy });
  }
  const name = classes.names[label];
  if (normalized.length === 5) refuse('a class and four numbers; the fifth number looks like a confidence score');
  if (normalized.length < 4 || normalized.length % 2 === 1)
    refuse('a class with a box of four numbers, or with a polygon of six or more');
  if (normalized.some((coordinate) => !(Math.abs(coordinate) <= normalizedMax)))
    refuse('normalized coordinates from 0 to 1');
  if (name === undefined) return refuse(`a class index below ${classes.names.length}, as listed in ${classes.file}`);
  const points = normalized.map((coordinate, i) => coordinate * (i % 2 === 0 ? size.width : size.height));
  if (points.length > 4) return { name, polygons: [points] };
  const [x, y, width, height] = points as [number, number, number, number];
  const edges = [x - width / 2, y - height / 2, x + width / 2, y + height / 2] as const;
  if (wanted !== 'points' || !classes.points) return { name, edges };
  const keypoints = keypointsIn(all.slice(4), classes.points, size);
  return typeof keypoints === 'string' ? refuse(keypoints) : { name, edges, points: keypoints };
}

/**
 * Whether the numbers are a box followed by x, y and visibility of keypoints. A polygon can touch the border at 0 or 1,
 * so only the visibility 2 is conclusive, unless the dataset is known to have keypoints.
 */
function hasKeypointsAfterBox(all: readonly number[], isPose: boolean): boolean {
  if (all.length < 7 || all.length % 3 !== 1) return false;
  const flags = all.filter((_, i) => i > 3 && i % 3 === 0);
  return flags.every((flag) => [0, 1, 2].includes(flag)) && (isPose || flags.includes(2));
}

/**
 * Parses the keypoints after a box, or returns a description of the expected form. Without a visibility value, a
 * keypoint at the origin or with a negative coordinate is unlabeled.
 */
function keypointsIn(
  all: readonly number[],
  { count, numbers, location }: NonNullable<ClassList['points']>,
  size: SampleSize,
): Keypoint[] | string {
  if ((numbers !== 2 && numbers !== 3) || all.length !== count * numbers)
    return `a class, a box and ${plural(count, 'keypoint')} of 2 or 3 numbers each, matching kpt_shape in ${location}`;
  const points = Array.from({ length: count }, (_, point): Keypoint => {
    const [x = 0, y = 0, visibility = Number(x >= 0 && y >= 0 && x + y > 0)] = all.slice(
      point * numbers,
      (point + 1) * numbers,
    );
    return visibility > 0 ? [x, y, 1] : [0, 0, 0];
  });
  if (all.some(Number.isNaN) || points.flat().some((coordinate) => Math.abs(coordinate) > normalizedMax))
    return 'normalized keypoint coordinates from 0 to 1';
  return points.map(([x, y, confidence]) => [x * size.width, y * size.height, confidence]);
}
