// The form in which a result says how its pixels were prepared, for preprocessing.json and the metadata of its tfjs
// model.

import { z } from 'zod';

const size = z.int().positive();
const triple = z.tuple([z.number(), z.number(), z.number()]).readonly();

/**
 * The settings' schema. It is strict, because settings of clips have the same fields and more, and are not for
 * pictures.
 */
export const storedSettingsSchema = z.strictObject({
  height: size,
  width: size,
  resize: z.enum(['squash', 'crop', 'pad']),
  cropFraction: z.number().gt(0).max(1).optional(),
  channelOrder: z.enum(['rgb', 'bgr']),
  scale: z.number(),
  mean: triple,
  std: triple,
});
