// The schema of calibration.json, which stores a trained model's temperature for `thaw predict` and other programs.

import { z } from 'zod';

export const storedCalibrationVersion = 1;

export const storedCalibrationSchema = z.object({
  version: z.number(),
  /** The number by which logits are divided before the softmax. */
  temperature: z.number().positive(),
  /** How many validation samples the temperature was fitted on. */
  samples: z.int().min(0),
});

export type StoredCalibration = z.infer<typeof storedCalibrationSchema>;
