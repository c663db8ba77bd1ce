// Parses one COCO annotation: a bounding box, an instance mask (polygons or RLE), and keypoints.

import { decodeCocoRle } from '@thaw/common/data/coco-rle.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';
import type { ListedObject } from '../listed-image.ts';
import { rotatedBoxBounds } from '../object-bounds.ts';
import { parseWithSchema } from '../parse-labels.ts';
import { keypointsIn } from './coco-keypoints.ts';

const numbers = z.array(z.number());
const rleSchema = z.object({ size: z.tuple([z.number(), z.number()]), counts: z.union([z.string(), numbers]) });
const annotationSchema = z.object({
  category_id: z.union([z.number(), z.string()]),
  bbox: numbers.nullish(),
  segmentation: z.union([z.array(numbers), numbers, rleSchema]).nullish(),
  iscrowd: z.union([z.number(), z.boolean()]).nullish(),
  attributes: z.unknown().optional(),
});

interface AnnotationContext {
  /** Class names by category id. */
  readonly classes: ReadonlyMap<string, string>;
  /** Number of keypoints by category id; absent if the task needs no keypoints. */
  readonly pointCounts?: ReadonlyMap<string, number> | undefined;
  /** The annotation's location, for errors. */
  readonly location: string;
  /** Whether to follow the legacy data rules (version 3 or earlier). */
  readonly isAsBefore: boolean;
}

/** Converts an annotation. Throws DataInvalid. */
export function objectOf(
  value: unknown,
  { classes, pointCounts, location, isAsBefore }: AnnotationContext,
): ListedObject {
  const {
    category_id: id,
    bbox,
    segmentation,
    iscrowd,
    attributes,
  } = parseWithSchema(annotationSchema, value, () => location);
  const name = classes.get(String(id));
  if (name === undefined) {
    const expected = `expected an id from "categories": ${[...classes.keys()].slice(0, 10).join(', ')}`;
    throw new ThawError('DataInvalid', `${location}: unknown category_id ${id}; ${expected}`);
  }
  const [x = 0, y = 0, width = 0, height = 0] = bbox ?? [];
  const edges = [x, y, x + width, y + height] as const;
  const outline = segmentationOf(segmentation);
  const count = pointCounts?.get(String(id));
  const isAsWritten = isAsBefore || outline.polygons || outline.runs;
  return {
    name,
    isIgnored: Boolean(iscrowd),
    ...(bbox?.length === 4 && { edges: isAsWritten ? edges : rotatedBoxBounds(edges, rotationIn(attributes)) }),
    ...outline,
    ...(count !== undefined && keypointsIn(value, count, location)),
  };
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
      runs: { width, height, counts: typeof found.counts === 'string' ? decodeCocoRle(found.counts) : found.counts },
    };
  }
  const lists = typeof found[0] === 'number' ? [found as number[]] : (found as number[][]);
  const polygons = lists.filter((points) => points.length >= 6).map((points) => points.slice(0, points.length & ~1));
  return polygons.length > 0 ? { polygons } : {};
}
