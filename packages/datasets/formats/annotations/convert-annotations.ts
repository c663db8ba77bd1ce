// Converts listed objects to training annotations: assigns class indices, clips objects to the image, and produces
// either a segmentation mask or bounding boxes with optional keypoints or instance masks. Counts label problems on the
// way.

import { isDeepStrictEqual } from 'node:util';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import { background, ignoreIndex, type LabeledBox } from '@thaw/common/labels/label.ts';
import type { ClassIndices } from './classes/class-indices.ts';
import { normalizeClassName } from './classes/reserved-classes.ts';
import { rasterizeInstance } from './instance-masks/rasterize-instance.ts';
import type { LabelMistakes } from './label-mistakes.ts';
import type { AnnotationType, ListedAnnotations, ListedImage, ListedObject } from './listed-image.ts';
import { classIndexMask, connectedComponents } from './masks/convert-mask.ts';
import { drawMask } from './masks/draw-mask.ts';
import { areaOf, type BoundedObject, implausibility, isWithin, scaled, withBounds } from './object-bounds.ts';
import { labeledSize, requireRleSize, requireSameAspect } from './require-size.ts';

export interface ConversionContext {
  readonly classes: ClassIndices;
  readonly mistakes: LabelMistakes;
  readonly wanted: AnnotationType;
}

/** Converts the annotations of one image. `size` is the size after EXIF rotation. Throws DataInvalid. */
export function convertAnnotations(
  image: Pick<ListedImage, 'id' | 'location'>,
  size: SampleSize,
  { listed, ...fitting }: ConversionContext & { readonly listed: ListedAnnotations },
): Annotations {
  const { wanted, classes, mistakes } = fitting;
  if (listed.kind === 'mask') {
    requireSameAspect(image, size, listed);
    if (listed.size.width !== size.width || listed.size.height !== size.height) mistakes.count('maskSize', image.id);
    if (wanted === 'masks') return { kind: 'mask', ...size, mask: classIndexMask(listed, classes) };
    return {
      kind: 'boxes',
      ...size,
      boxes: boxesOf(connectedComponents(listed, size).map(withBounds), size, { ...fitting, id: image.id }),
    };
  }
  const from = labeledSize(image, size, { listed, mistakes });
  const checksRuns = wanted === 'masks' || wanted === 'outlines';
  for (const object of listed.objects) {
    if (object.runs && checksRuns) requireRleSize(image, size, object.runs);
    const mistake = implausibility(object, size);
    if (mistake) mistakes.count(mistake, image.id);
  }
  const objects = listed.objects.map((object) => scaled(withBounds(withNormalizedName(object)), from, size));
  const clipped = clipToImage(objects, size, (kind) => mistakes.count(kind, image.id));
  return wanted === 'masks'
    ? maskOf(clipped, size, { ...fitting, id: image.id })
    : { kind: 'boxes', ...size, boxes: boxesOf(clipped, size, { ...fitting, id: image.id }) };
}

function withNormalizedName(object: ListedObject): ListedObject {
  const name = normalizeClassName(object.name);
  return name === null ? { ...object, isIgnored: true } : { ...object, name };
}

interface ImageContext extends ConversionContext {
  readonly id: string;
}

function boxesOf(objects: readonly BoundedObject[], size: SampleSize, image: ImageContext): LabeledBox[] {
  const { id, classes, mistakes, wanted } = image;
  const boxes: LabeledBox[] = [];
  const byLeft = new Map<number, LabeledBox[]>();
  for (const object of objects) {
    const { name, edges, isIgnored = false } = object;
    if (normalizeClassName(name) === null || name === background) continue;
    if (wanted === 'points' && !object.points) {
      mistakes.count('otherClass', id);
      continue;
    }
    const box = { label: classes.of(name), edges, isIgnored, ...keypointsOrMask(object, size, image) };
    const sameLeftEdge = byLeft.get(edges[0]) ?? [];
    if (sameLeftEdge.some((other) => isSame(other, box))) mistakes.count('repeated', id);
    else {
      boxes.push(box);
      if (isIgnored) mistakes.count('ignored', id);
    }
    byLeft.set(edges[0], [...sameLeftEdge, box]);
  }
  return boxes;
}

/** Fraction of its box that an object is assumed to cover if no area is given, as in Ultralytics and MMPose. */
const defaultAreaFraction = 0.53;

/**
 * Returns the keypoints or instance mask that the task needs. An object that lacks a needed mask becomes a box-shaped
 * ignore region.
 */
function keypointsOrMask(
  object: BoundedObject,
  size: SampleSize,
  { id, mistakes, wanted }: ImageContext,
): Partial<LabeledBox> {
  const { points = [], area, edges, polygons, runs, isIgnored } = object;
  if (wanted === 'points') {
    if (!isIgnored && !points.some(([, , confidence]) => confidence > 0)) mistakes.count('noPoints', id);
    return { pose: { points, area: area ?? defaultAreaFraction * areaOf(edges) } };
  }
  if (wanted !== 'outlines') return {};
  const hasMask = polygons !== undefined || runs !== undefined;
  if (!hasMask && !isIgnored) mistakes.count('noMask', id);
  return { instanceMask: rasterizeInstance(object, size), ...(!hasMask && { isIgnored: true }) };
}

/** Whether two boxes are duplicates, as when two people labeled the image or a tool wrote the box twice. */
function isSame(one: LabeledBox, other: LabeledBox): boolean {
  const isSameBox = one.label === other.label && one.edges.every((edge, i) => edge === other.edges[i]);
  return isSameBox && isDeepStrictEqual([one.pose, one.instanceMask], [other.pose, other.instanceMask]);
}

function maskOf(
  objects: readonly BoundedObject[],
  size: SampleSize,
  { id, classes, mistakes }: ImageContext,
): Annotations {
  const fill = classes.of(background);
  const drawn = objects.map((object) => {
    const hasMask = object.polygons !== undefined || object.runs !== undefined;
    if (!hasMask) mistakes.count('noMask', id);
    // A crowd is not a single instance, but its pixels still belong to its class.
    const isLabeled = hasMask && normalizeClassName(object.name) !== null;
    return { ...object, value: isLabeled ? classes.of(object.name) : ignoreIndex };
  });
  return { kind: 'mask', ...size, mask: drawMask(size, drawn, fill) };
}

function clipToImage(
  objects: readonly BoundedObject[],
  size: SampleSize,
  count: (kind: 'cut' | 'outside' | 'empty') => void,
): BoundedObject[] {
  return objects.flatMap((object): BoundedObject[] => {
    const [left, top, right, bottom] = object.edges;
    const edges = [
      Math.max(0, left),
      Math.max(0, top),
      Math.min(size.width, right),
      Math.min(size.height, bottom),
    ] as const;
    if (areaOf(object.edges) > 0 && areaOf(edges) > 0) {
      if (!isWithin(object, size)) count('cut');
      return [{ ...object, edges }];
    }
    count(areaOf(object.edges) > 0 ? 'outside' : 'empty');
    return [];
  });
}
