// The points that each object of a data set has, such as the joints of a body or the corners of a part.

import { z } from 'zod';

/** Most points of an object. A whole body with face and hands has 133. */
export const pointsMax = 256;

const index = z.int().min(0).lt(pointsMax);

export const skeletonSchema = z.object({
  names: z.array(z.string()).min(1).max(pointsMax).readonly(),
  /** What each point becomes in a mirror image: the left hand becomes the right one, and the nose itself. */
  mirrored: z.array(index).readonly(),
  /** How far people disagree about each point, as COCO's sigmas: a deviation in shares of the object's size. */
  sigmas: z.array(z.number().positive()).readonly(),
  /** Pairs of points that are drawn with a line between them. */
  links: z.array(z.tuple([index, index]).readonly()).readonly(),
});

export type Skeleton = Readonly<z.infer<typeof skeletonSchema>>;
