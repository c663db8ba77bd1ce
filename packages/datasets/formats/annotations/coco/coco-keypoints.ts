// Parses COCO keypoints: a category names them, and an annotation has x, y and visibility for each. Training and
// evaluation treat labeled but occluded keypoints like visible ones.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import { z } from 'zod';
import type { ListedObject, ListedSkeleton } from '../listed-image.ts';
import { numberSchema, numbersSchema, parseWithSchema } from '../parse-labels.ts';

/**
 * The keypoint fields of a category. Malformed values are ignored, so that they cannot fail a job that needs only
 * boxes.
 */
export const skeletonFields = {
  keypoints: z
    .array(z.union([z.string(), z.number()]).transform(String))
    .optional()
    .catch(undefined),
  skeleton: z
    .array(z.tuple([z.number(), z.number()]))
    .optional()
    .catch(undefined),
  sigmas: z.array(z.number()).optional().catch(undefined),
};

type Category = z.infer<z.ZodObject<typeof skeletonFields>>;

/** Returns a category's keypoint definition, or null. Skeleton links are 1-based in COCO, but 0-based in some tools. */
export function skeletonOfCategory(
  { keypoints: names, skeleton = [], sigmas }: Category,
  location: string,
): ListedSkeleton | null {
  if (!names?.length) return null;
  const first = skeleton.flat().includes(0) ? 0 : 1;
  return {
    location,
    count: names.length,
    names,
    sigmas,
    links: skeleton
      .map(([from, to]) => [from - first, to - first] as const)
      .filter((link) => link.every((point) => point in names)),
  };
}

const keypointsSchema = z.object({
  // Some tools write one list per keypoint.
  keypoints: z
    .preprocess((all) => (Array.isArray(all) && Array.isArray(all[0]) ? all.flat() : all), numbersSchema)
    .nullish(),
  area: numberSchema.nullish(),
});

/** Parses the `count` keypoints of an annotation. Throws DataInvalid. */
export function keypointsIn(
  annotation: unknown,
  count: number,
  location: string,
): Pick<ListedObject, 'points' | 'area'> {
  const { keypoints, area } = parseWithSchema(keypointsSchema, annotation, () => location);
  const numbers = keypoints ?? [];
  if (numbers.length > 0 && numbers.length !== 3 * count) {
    const expected = `expected ${3 * count}: x, y and visibility for the category's ${count} keypoints`;
    throw new ThawError('DataInvalid', `${location}: found ${numbers.length} numbers in keypoints; ${expected}`);
  }
  const points = Array.from({ length: count }, (_, point): Keypoint => {
    const [x = 0, y = 0, visibility = 0] = numbers.slice(3 * point);
    return visibility > 0 ? [x, y, 1] : [0, 0, 0];
  });
  return { points, ...(area && area > 0 && { area }) };
}
