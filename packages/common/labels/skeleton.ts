// The keypoint definition of a dataset, such as the joints of a body or the corners of a part.

import { z } from 'zod';

/** Maximum keypoints per object. A whole body with face and hands has 133. */
export const keypointsMax = 256;

const index = z.int().min(0).lt(keypointsMax);

export const skeletonSchema = z.object({
  names: z.array(z.string()).min(1).max(keypointsMax).readonly(),
  /** Each keypoint's index after a horizontal flip: the left hand becomes the right hand, and the nose stays. */
  mirrored: z.array(index).readonly(),
  /** COCO's OKS sigmas: each keypoint's annotation standard deviation, relative to the object's size. */
  sigmas: z.array(z.number().positive()).readonly(),
  /** Pairs of keypoints that are drawn connected by a line. */
  links: z.array(z.tuple([index, index]).readonly()).readonly(),
});

export type Skeleton = Readonly<z.infer<typeof skeletonSchema>>;
