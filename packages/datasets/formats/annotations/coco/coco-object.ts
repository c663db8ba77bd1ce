// Parses one COCO annotation: a bounding box, an instance mask (polygons or RLE), and keypoints.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decodeCocoRle, isCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { z } from 'zod';
import { booleanIn, numberIn } from '../../shared/cell-values.ts';
import { parsePythonLiteral } from '../../shared/python-literal.ts';
import type { AnnotationSource, Edges, ListedObject, Rle } from '../listed-image.ts';
import { rotatedBoxBounds } from '../object-bounds.ts';
import { numberSchema, numbersSchema, parseWithSchema } from '../parse-labels.ts';
import { keypointsIn } from './coco-keypoints.ts';

const rleSchema = z.object({
  size: z.tuple([numberSchema, numberSchema]),
  counts: z.union([z.string(), numbersSchema]),
});
/** Accepts ordinary polygons without validating and copying each number separately. */
const plainPolygons = z.custom<number[][]>(
  (all) => Array.isArray(all) && all.every((one) => Array.isArray(one) && one.every(Number.isFinite)),
);
const annotationSchema = z.object({
  category_id: z.union([z.number(), z.string()]),
  bbox: numbersSchema.nullish(),
  segmentation: z.union([plainPolygons, z.array(numbersSchema), numbersSchema, rleSchema]).nullish(),
  iscrowd: z.union([z.number(), z.boolean(), numberSchema]).nullish(),
  ignore: z.unknown().optional(),
  bbox_mode: z.unknown().optional(),
  attributes: z.unknown().optional(),
});

interface AnnotationContext extends Partial<Pick<AnnotationSource, 'wanted'>> {
  /** Class names by category id. */
  readonly classes: ReadonlyMap<string, string>;
  /** Number of keypoints by category id; absent if the task needs no keypoints. */
  readonly pointCounts?: ReadonlyMap<string, number> | undefined;
  /** The annotation's location, for errors. */
  readonly location: string;
}

/** Converts an annotation. Throws DataInvalid. */
export function objectOf(value: unknown, { classes, pointCounts, location, wanted }: AnnotationContext): ListedObject {
  const {
    category_id: id,
    bbox,
    segmentation,
    iscrowd,
    attributes,
    ignore,
    bbox_mode: mode,
  } = parseWithSchema(annotationSchema, value, () => location);
  const name = classes.get(String(id));
  if (name === undefined) {
    const expected = `expected an id from "categories": ${[...classes.keys()].slice(0, 10).join(', ')}`;
    throw new ThawError('DataInvalid', `${location}: unknown category_id ${id}; ${expected}`);
  }
  const [x = 0, y = 0, width = 0, height = 0] = bbox ?? [];
  const edges: Edges = areCorners(mode, location) ? [x, y, width, height] : [x, y, x + width, y + height];
  const instanceMask = segmentationOf(segmentation);
  const usesMask = wanted === 'masks' || wanted === 'outlines' || !(width > 0 && height > 0);
  if (instanceMask.runs && usesMask) requireCompleteRuns(instanceMask.runs, location);
  const hasMask = instanceMask.polygons || instanceMask.runs;
  if (bbox && bbox.length > 4 && !hasMask)
    throw new ThawError(
      'DataInvalid',
      `${location}: found ${bbox.length} numbers in bbox; expected x, y, width and height`,
    );
  const count = pointCounts?.get(String(id));
  return {
    name,
    isIgnored: Boolean(iscrowd) || (ignore !== undefined && booleanIn(ignore) === true),
    ...(bbox?.length === 4 && { edges: hasMask ? edges : rotatedBoxBounds(edges, rotationIn(attributes)) }),
    ...instanceMask,
    ...(count !== undefined && keypointsIn(value, count, location)),
  };
}

/** Whether Detectron2's `bbox_mode` declares two corners. Throws DataInvalid for relative and rotated boxes. */
function areCorners(mode: unknown, location: string): boolean {
  if (mode === undefined || mode === null || /^1$|xywh(_abs)?$/i.test(String(mode))) return false;
  if (/^0$|xyxy(_abs)?$/i.test(String(mode))) return true;
  throw new ThawError('DataInvalid', `${location}: found bbox_mode ${mode}; expected 0 (XYXY_ABS) or 1 (XYWH_ABS)`);
}

const maskSideMax = 2 ** 20;

/** Throws DataInvalid unless the runs add up to the mask's size. The last background run may be omitted. */
function requireCompleteRuns({ width, height, counts }: Rle, location: string): void {
  const pixels = counts.reduce((sum, count) => sum + count, 0);
  const areCounts = [width, height, ...counts].every((count) => Number.isSafeInteger(count) && count >= 0);
  if (Math.max(width, height) > maskSideMax)
    throw new ThawError(
      'DataInvalid',
      `${location}: found the RLE size [${height}, ${width}]; expected the image's size`,
    );
  const isShortened = counts.length > 0 && counts.length % 2 === 0 && pixels < width * height;
  if (areCounts && (pixels === width * height || isShortened)) return;
  const found = areCounts ? `RLE counts that add up to ${pixels} pixels` : 'invalid RLE counts';
  const expected = `expected run lengths that cover the size [${height}, ${width}], as pycocotools writes them`;
  throw new ThawError('DataInvalid', `${location}: found ${found}; ${expected}`);
}

/** Decodes compressed counts, or the str() of Python's bytes or list. Other text gives an invalid count. */
function countsIn(written: string): number[] {
  const [value = written] = /^b['"]|^\[\d+,/.test(written)
    ? Object.values(parsePythonLiteral(`[${written}]`) ?? [])
    : [];
  if (Array.isArray(value)) return value.map((count) => numberIn(count) ?? NaN);
  return isCocoRle(String(value)) ? decodeCocoRle(String(value)) : [NaN];
}

/** Returns CVAT's rotation attribute in degrees. CVAT exports the box itself unrotated. */
function rotationIn(attributes: unknown): number {
  return z.object({ rotation: z.coerce.number() }).safeParse(attributes).data?.rotation ?? 0;
}

function segmentationOf(
  found: z.infer<typeof annotationSchema>['segmentation'],
): Pick<ListedObject, 'polygons' | 'runs'> {
  if (!found) return {};
  if (!Array.isArray(found)) {
    const [height, width] = found.size;
    return {
      runs: { width, height, counts: typeof found.counts === 'string' ? countsIn(found.counts) : found.counts },
    };
  }
  const lists = typeof found[0] === 'number' ? [found as number[]] : (found as number[][]);
  const polygons = lists.filter((points) => points.length >= 6).map((points) => points.slice(0, points.length & ~1));
  return polygons.length > 0 ? { polygons } : {};
}
