// Converts listed objects to training annotations: assigns class indices, clips objects to the image, and produces
// either a segmentation mask or bounding boxes with optional keypoints or instance masks. Counts label problems on the
// way.

import { isDeepStrictEqual } from 'node:util';
import type { Regions } from '@thaw/common/data/regions.ts';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import { type LabelledBox, unlabelled } from '@thaw/common/objectives/label.ts';
import type { ClassNumbers } from './classes/class-numbers.ts';
import { background, meantName } from './classes/class-words.ts';
import { objectOutline } from './instance-masks/object-outline.ts';
import type { LabelMistakes } from './label-mistakes.ts';
import type { Listed, ListedObject, ListedPicture, Wanted } from './listed-picture.ts';
import { drawMask } from './masks/draw-mask.ts';
import { numberedMask, regionsOf } from './masks/mask-regions.ts';
import { areaOf, isWithin, type PlacedObject, placed, scaled } from './place-objects.ts';
import { labelledSize, requireShape } from './require-size.ts';

export interface Fitting {
  readonly classes: ClassNumbers;
  readonly mistakes: LabelMistakes;
  readonly wanted: Wanted;
}

/** Converts the annotations of one image. `size` is the size after EXIF rotation. Throws DataInvalid. */
export function fitRegions(
  picture: Pick<ListedPicture, 'id' | 'location'>,
  size: SampleSize,
  { listed, ...fitting }: Fitting & { readonly listed: Listed },
): Regions {
  const { wanted, classes, mistakes } = fitting;
  if (listed.kind === 'mask') {
    requireShape(picture, size, listed);
    if (wanted === 'masks') return { kind: 'mask', ...size, mask: numberedMask(listed, classes) };
    return {
      kind: 'boxes',
      ...size,
      boxes: boxesOf(regionsOf(listed, size).map(placed), size, { ...fitting, id: picture.id }),
    };
  }
  const from = labelledSize(picture, size, { listed, mistakes });
  const objects = listed.objects.map((object) => scaled(placed(named(object)), from, size));
  const kept = withinPicture(objects, size, (kind) => mistakes.count(kind, picture.id));
  return wanted === 'masks'
    ? maskOf(kept, size, { ...fitting, id: picture.id })
    : { kind: 'boxes', ...size, boxes: boxesOf(kept, size, { ...fitting, id: picture.id }) };
}

function named(object: ListedObject): ListedObject {
  const name = meantName(object.name);
  return name === null ? { ...object, isIgnored: true } : { ...object, name };
}

interface OfPicture extends Fitting {
  readonly id: string;
}

function boxesOf(objects: readonly PlacedObject[], size: SampleSize, picture: OfPicture): LabelledBox[] {
  const { id, classes, mistakes, wanted } = picture;
  const boxes: LabelledBox[] = [];
  const byLeft = new Map<number, LabelledBox[]>();
  for (const object of objects) {
    const { name, edges, isIgnored = false } = object;
    if (meantName(name) === null || name === background) continue;
    if (wanted === 'points' && !object.points) {
      mistakes.count('otherClass', id);
      continue;
    }
    const box = { label: classes.of(name), edges, isIgnored, ...besideBox(object, size, picture) };
    const near = byLeft.get(edges[0]) ?? [];
    if (near.some((other) => isSame(other, box))) mistakes.count('repeated', id);
    else {
      boxes.push(box);
      if (isIgnored) mistakes.count('ignored', id);
    }
    byLeft.set(edges[0], [...near, box]);
  }
  return boxes;
}

/** Fraction of its box that an object is assumed to cover if no area is given, as in Ultralytics and MMPose. */
const usualCover = 0.53;

/**
 * Returns the keypoints or instance mask that the task needs. An object that lacks a needed mask becomes a box-shaped
 * ignore region.
 */
function besideBox(object: PlacedObject, size: SampleSize, { id, mistakes, wanted }: OfPicture): Partial<LabelledBox> {
  const { points = [], area, edges, polygons, runs, isIgnored } = object;
  if (wanted === 'points') {
    if (!isIgnored && !points.some(([, , sureness]) => sureness > 0)) mistakes.count('noPoints', id);
    return { pose: { points, area: area ?? usualCover * areaOf(edges) } };
  }
  if (wanted !== 'outlines') return {};
  const hasOutline = polygons !== undefined || runs !== undefined;
  if (!hasOutline && !isIgnored) mistakes.count('noOutline', id);
  return { outline: objectOutline(object, size), ...(!hasOutline && { isIgnored: true }) };
}

/** Whether two boxes are duplicates, as when two people labeled the image or a tool wrote the box twice. */
function isSame(one: LabelledBox, other: LabelledBox): boolean {
  const isSameBox = one.label === other.label && one.edges.every((edge, i) => edge === other.edges[i]);
  return isSameBox && isDeepStrictEqual([one.pose, one.outline], [other.pose, other.outline]);
}

function maskOf(objects: readonly PlacedObject[], size: SampleSize, { id, classes, mistakes }: OfPicture): Regions {
  const fill = classes.of(background);
  const drawn = objects.map((object) => {
    const hasOutline = object.polygons !== undefined || object.runs !== undefined;
    if (!hasOutline) mistakes.count('noOutline', id);
    // A crowd is not a single instance, but its pixels still belong to its class.
    const isLabelled = hasOutline && meantName(object.name) !== null;
    return { ...object, value: isLabelled ? classes.of(object.name) : unlabelled };
  });
  return { kind: 'mask', ...size, mask: drawMask(size, drawn, fill) };
}

function withinPicture(
  objects: readonly PlacedObject[],
  size: SampleSize,
  count: (kind: 'cut' | 'outside' | 'empty') => void,
): PlacedObject[] {
  return objects.flatMap((object): PlacedObject[] => {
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
