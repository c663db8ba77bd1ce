// The sweep file, version v1alpha1: a base job, the hyperparameters to vary, and the search strategy. The CRD and the
// reference table are generated from this schema.

import { enumWithAliases } from '@thaw/common/schema/aliases.ts';
import { count, emptyObject, notNegative, oneOf, positive } from '@thaw/common/schema/fields.ts';
import { apiVersion, jobSchema } from '@thaw/job/schema/job.ts';
import { metricNames } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';

export const sweepKind = 'FineTuneSweep';
/** Maximum number of trials in a sweep. */
export const trialsMax = 1000;

const numbers = { min: z.number().describe('Smallest value.'), max: z.number().describe('Largest value.') };

export const parameterSchema = oneOf({
  values: z.array(z.unknown()).min(1).max(trialsMax).describe('A list of values of any type that the field accepts.'),
  uniform: z.strictObject(numbers).describe('A number sampled uniformly between min and max.'),
  logUniform: z
    .strictObject({ min: positive('Smallest value.'), max: positive('Largest value.') })
    .describe('A number sampled log-uniformly between min and max, for learning rates and regularization.'),
  integers: z
    .strictObject({ min: z.int().describe('Smallest value.'), max: z.int().describe('Largest value.') })
    .describe('An integer from min to max, inclusive.'),
}).describe('The search space of one field: exactly one key.');

export const searchSchema = oneOf({
  grid: emptyObject('Grid search: tries every combination of the listed values once.'),
  random: emptyObject('Random search.'),
  bayesian: emptyObject(
    'Bayesian optimization with a tree-structured Parzen estimator (TPE), after ten random trials.',
  ),
}).describe('The search strategy: exactly one key. Default: grid if every parameter is a list, otherwise bayesian.');

export const sweepSchema = z.strictObject({
  apiVersion: z.literal(apiVersion).describe('Version of the sweep file format.'),
  kind: z.literal(sweepKind).describe('Always FineTuneSweep.'),
  metadata: jobSchema.shape.metadata,
  spec: z
    .strictObject({
      job: jobSchema.shape.spec.describe(
        'The base job of all trials, as the spec of a FineTuneJob. Locally, it can also be the path of a job file.',
      ),
      parameters: z
        .record(z.string(), parameterSchema)
        .refine((value) => Object.keys(value).length > 0, 'found no parameter; expected at least one')
        .describe(
          'The hyperparameters to tune: job fields, such as `train.optimizer.adamw.learningRate`, with their search spaces.',
        ),
      search: searchSchema.optional(),
      trials: z
        .int()
        .min(1)
        .max(trialsMax)
        .optional()
        .describe('Maximum number of trials. Default: the size of the grid, or 20 for other searches.'),
      minutes: positive(
        'Time budget in minutes. After it, no trial starts or resumes except the best, which trains to completion.',
      ).optional(),
      atOnce: z
        .int()
        .min(1)
        .max(trialsMax)
        .optional()
        .describe('Number of concurrent trials. Default: as many as the resources allow.'),
      halving: z
        .strictObject({
          epochs: count(
            'Epochs before the first comparison, counted from the first stage that trials do not share. Default: ' +
              'chosen so that one trial remains at the end.',
          ).optional(),
          factor: z
            .int()
            .min(2)
            .max(10)
            .default(3)
            .describe('Reduction factor: the best 1/factor of the trials continue, to factor times as many epochs.'),
        })
        .optional()
        .describe(
          'Successive halving (as in ASHA) stops weak trials early. Enable it with `halving: {}`. Without it, ' +
            'every trial trains to completion.',
        ),
      testAll: z
        .boolean()
        .optional()
        .describe(
          'Trains every trial to completion, tests it, and reports the mean and standard deviation of the metrics. ' +
            'Intended for cross-validation folds or multiple seeds.',
        ),
      metric: enumWithAliases(metricNames)
        .optional()
        .describe("The validation metric used to compare trials. Default: the job's output.metric."),
      failuresMax: notNegative('Number of failed trials tolerated before the sweep fails.').default(3),
      seed: z.int().min(0).max(4294967295).default(1).describe('Random seed for sampling hyperparameter values.'),
      suspend: z
        .boolean()
        .default(false)
        .describe(
          'Set to true to checkpoint all trials and delete their pods, and back to false to resume. Kubernetes only.',
        ),
    })
    .describe('The base job, search space, search strategy and budget.'),
});

export type SweepFile = z.infer<typeof sweepSchema>;
export type SweepSpec = SweepFile['spec'];
export type Parameter = z.infer<typeof parameterSchema>;
/** The values of one trial by field, such as `train.seed`. */
export type Settings = Readonly<Record<string, unknown>>;
