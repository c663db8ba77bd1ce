// The schema of a trained model's image preprocessing, as stored in preprocessing.json and in its tfjs metadata.

import { z } from 'zod';

const size = z.int().positive();
const triple = z.tuple([z.number(), z.number(), z.number()]).readonly();

/** The schema is strict so that it rejects clip settings, which are a superset of these fields. */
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
