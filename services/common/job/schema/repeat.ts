// spec.repeat: a job that is run again and again on data that grow.

import { z } from 'zod';

export const repeatSchema = z
  .strictObject({
    schedule: z
      .string()
      .min(1)
      .max(128)
      .describe(
        "When a cluster begins a run, as in a CronJob: '0 2 * * *' or '@daily'. The first run begins at once. On one machine each `thaw run` is one run.",
      ),
    timeZone: z.string().min(1).max(64).default('UTC').describe('Time zone of the schedule, such as Europe/Berlin.'),
    serve: z
      .enum(['ifBetter', 'always'])
      .default('ifBetter')
      .describe('Whether a new model has to beat the served one on the same test set.'),
    keep: z.int().min(1).max(1000).default(7).describe('Newest runs that are kept beside the served one.'),
  })
  .describe('Trains again by a schedule, on the data that are there then. Samples keep their sets while others come.');
