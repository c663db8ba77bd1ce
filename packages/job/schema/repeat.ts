// spec.repeat: scheduled retraining on a growing dataset.

import { z } from 'zod';

export const repeatSchema = z
  .strictObject({
    schedule: z
      .string()
      .min(1)
      .max(128)
      .describe(
        "Cron schedule on Kubernetes, as in a CronJob: '0 2 * * *' or '@daily'. The first run starts immediately. " +
          'Locally, each `thaw run` is one run.',
      ),
    timeZone: z.string().min(1).max(64).default('UTC').describe('Time zone of the schedule, such as Europe/Berlin.'),
    serve: z
      .enum(['ifBetter', 'always'])
      .default('ifBetter')
      .describe('When to serve a new model: only if it beats the served model on the same test set, or always.'),
    keep: z.int().min(1).max(1000).default(7).describe('Number of recent runs to keep, in addition to the served run.'),
  })
  .describe('Scheduled retraining on the current data. Existing samples stay in their splits as new ones are added.');
