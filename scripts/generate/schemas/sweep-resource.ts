// Generates the FineTuneSweep CRD from the sweep schema. The operator validates the embedded job, together with each
// trial's hyperparameter values.

import type { FineTuneSweepStatus, TrialStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import type { Standing } from '@thaw/sweep/compare-trials.ts';
import { sweepKind, sweepSchema } from '@thaw/sweep/schema.ts';
import { z } from 'zod';
import { definitionYaml, type ResourceKind } from './resource-definition.ts';
import { count, type FieldsOf, list, number, numbers, object, text, time } from './status-fields.ts';
import { conditionsSchema, resultFields } from './status-schema.ts';
import { type StructuralSchema, structural } from './structural-schema.ts';

/** Maximum length of a sweep's name. Trial names append a dash and a number, and are limited to 40 characters. */
const nameLengthMax = 35;

const printedColumns = [
  { name: 'State', type: 'string', jsonPath: '.status.state' },
  {
    name: 'Tried',
    type: 'string',
    jsonPath: '.status.tried',
    description: 'Evaluated or failed trials / planned trials.',
  },
  { name: 'Training', type: 'integer', jsonPath: '.status.training', description: 'Number of running trials.' },
  { name: 'Best', type: 'string', jsonPath: '.status.best.figure', description: 'Best validation metric.' },
  { name: 'Trial', type: 'string', jsonPath: '.status.best.job', description: 'FineTuneJob of the best trial.' },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.reason',
    description: 'Why the sweep is blocked. See the conditions for details.',
  },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
] as const;

const standing: FieldsOf<Standing> = {
  epochs: count('Epochs trained, counted from the first stage that trials do not share.'),
  value: number('Value of the validation metric used to compare trials.'),
  loss: number('Validation loss of the same epoch, used to break ties.'),
};

const trial: FieldsOf<TrialStatus> = {
  number: count("Trial number, starting at 1. It is part of the name of the trial's FineTuneJob."),
  state: text('running, paused, trained, failed, or impossible (the combination of values is not a valid job).'),
  settings: text('Hyperparameter values, for display.'),
  places: list(
    'Relative position of each value within its search range, in alphabetical order of the fields.',
    number('From 0 to 1.'),
  ),
  standings: list('Validation results at each comparison.', object('One comparison.', standing)),
  failure: text('Why the trial failed or is impossible.'),
  test: numbers('Test metrics, by name. Set only if every trial is tested.'),
};

const best: FieldsOf<NonNullable<FineTuneSweepStatus['best']>> = {
  job: text("Name of the trial's FineTuneJob."),
  figure: text('Validation metric, for display.'),
  settings: text('Hyperparameter values, for display.'),
};

const status: FieldsOf<FineTuneSweepStatus> = {
  conditions: conditionsSchema,
  observedGeneration: count('The metadata.generation that the status is based on.'),
  state: text('One-word summary for display. Programs should read the conditions.'),
  reason: text('Why no trial is running, or why the sweep failed. Absent if the sweep is healthy.'),
  startTime: time('Time when the first trial started training'),
  completionTime: time('Time when the sweep finished'),
  activeSeconds: count('Seconds that the sweep ran before it was last suspended.'),
  activeSince: time('Time when the sweep last started or resumed'),
  begunWith: text('Digest of the fields that are immutable while the sweep runs.'),
  tried: text('Evaluated or failed trials out of the planned trials, such as 5/12.'),
  training: count('Number of running trials.'),
  best: object('The best trial so far.', best),
  tested: text('Mean and standard deviation of the test metric, for display. Set only if every trial is tested.'),
  trials: list('Every trial.', object('One trial.', trial)),
  winner: count('Number of the winning trial.'),
  result: object("The best trial's trained model. Set only when the sweep is Complete.", resultFields),
};

function specSchema(): StructuralSchema {
  const { job, ...others } = sweepSchema.shape.spec.shape;
  const fields = z.strictObject(others).describe(sweepSchema.shape.spec.description ?? '');
  const schema = z.toJSONSchema(fields, { io: 'input', target: 'draft-7', reused: 'inline' });
  const { $schema: _dialect, ...json } = schema;
  const { properties = {}, ...spec } = structural(json as JsonSchema);
  const { parameters } = properties;
  // CEL cannot read `values`, whose entries may have any type, so the number of keys is checked instead.
  const { 'x-kubernetes-validations': _rules, ...parameter } = parameters?.additionalProperties ?? {};
  const counted = { ...parameter, minProperties: 1, maxProperties: 1 };
  const description = `${job.description?.split('.')[0]}.`;
  return {
    ...spec,
    required: ['job', ...(spec.required ?? [])],
    properties: {
      job: { description, 'x-kubernetes-preserve-unknown-fields': true },
      ...properties,
      parameters: { ...parameters, additionalProperties: counted },
    },
  };
}

/** The text of deploy/k8s/cluster/finetunesweeps.crd.yaml. */
export function sweepResourceYaml(): string {
  const resource: ResourceKind = {
    kind: sweepKind,
    shortName: 'fts',
    description: 'A hyperparameter search: trains a Thaw job with different values and keeps the best model.',
    nameLengthMax,
    printedColumns,
    spec: specSchema(),
    status: {
      ...object('The most recently observed status of the sweep.', status),
      'x-kubernetes-preserve-unknown-fields': true,
    },
  };
  return definitionYaml(resource, 'packages/sweep/schema.ts');
}
