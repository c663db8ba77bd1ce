// The custom resource definition of a FineTuneSweep, made from the schema of its file. The job in it is checked by the operator,
// together with the values that it is tried with.

import type { FineTuneSweepStatus, TrialStatus } from '@thaw/common/cluster/fine-tune-sweep.ts';
import type { JsonSchema } from '@thaw/common/job/schema/json-schema.ts';
import type { Standing } from '@thaw/common/sweep/compare-trials.ts';
import { sweepKind, sweepSchema } from '@thaw/common/sweep/schema.ts';
import { z } from 'zod';
import { definitionYaml, type ResourceKind } from './resource-definition.ts';
import { count, type FieldsOf, list, number, numbers, object, text, time } from './status-fields.ts';
import { conditionsSchema, resultFields } from './status-schema.ts';
import { type StructuralSchema, structural } from './structural-schema.ts';

/** Length of the longest name of a sweep. Those of its trials have a dash and a number more, and 40 characters at most. */
const nameLengthMax = 35;

const printedColumns = [
  { name: 'State', type: 'string', jsonPath: '.status.state' },
  { name: 'Tried', type: 'string', jsonPath: '.status.tried', description: 'Compared or failed / planned.' },
  { name: 'Training', type: 'integer', jsonPath: '.status.training', description: 'Trials that train now.' },
  { name: 'Best', type: 'string', jsonPath: '.status.best.figure', description: 'On the validation set.' },
  { name: 'Trial', type: 'string', jsonPath: '.status.best.job', description: 'FineTuneJob of the best trial.' },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.reason',
    description: 'What is in the way; conditions say more.',
  },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
] as const;

const standing: FieldsOf<Standing> = {
  epochs: count('Epochs that were trained, from the first stage that trials do not share.'),
  value: number('The validation figure that decides.'),
  loss: number('Validation loss of the same epoch, which decides between equal ones.'),
};

const trial: FieldsOf<TrialStatus> = {
  number: count('From 1 on. Its FineTuneJob has it in its name.'),
  state: text('running, paused, trained, failed, or impossible: its values make no job together.'),
  settings: text('Its values, for people.'),
  places: list('Places of its values in their ranges, by fields in alphabetical order.', number('From 0 to 1.')),
  standings: list('What it came to, each time that it was compared.', object('One comparison.', standing)),
  failure: text('Why it has failed, or is impossible.'),
  test: numbers('What its test has shown, by the names of the metrics; only where every trial is tested.'),
};

const best: FieldsOf<NonNullable<FineTuneSweepStatus['best']>> = {
  job: text('Name of its FineTuneJob.'),
  figure: text('On the validation set.'),
  settings: text('Its values, for people.'),
};

const status: FieldsOf<FineTuneSweepStatus> = {
  conditions: conditionsSchema,
  observedGeneration: count('metadata.generation of the sweep that the status is about.'),
  state: text('In one word, for people. Programs read the conditions.'),
  reason: text('Why no trial trains, or why the sweep failed; absent where nothing is wrong.'),
  startTime: time('When the first trial began to train'),
  completionTime: time('When the sweep was over'),
  activeSeconds: count('How long it had trained before its last suspension.'),
  activeSince: time('Since when it trains without a break'),
  begunWith: text('Digest of the fields that cannot be changed while it runs.'),
  tried: text('Trials that were compared or failed, and that are planned: 5/12.'),
  training: count('Trials that train now.'),
  best: object('The best trial so far.', best),
  tested: text('Mean and spread of the tests, for people; only where every trial is tested.'),
  trials: list('Every trial.', object('One trial.', trial)),
  winner: count('Number of the trial that was chosen.'),
  result: object('What the best trial has brought; only of a sweep that is Complete.', resultFields),
};

function specSchema(): StructuralSchema {
  const { job, ...others } = sweepSchema.shape.spec.shape;
  const fields = z.strictObject(others).describe(sweepSchema.shape.spec.description ?? '');
  const schema = z.toJSONSchema(fields, { io: 'input', target: 'draft-7', reused: 'inline' });
  const { $schema: _dialect, ...json } = schema;
  const { properties = {}, ...spec } = structural(json as JsonSchema);
  const { parameters } = properties;
  // No rule can read `values`, whose entries may be of any type, so that the number of keys is checked instead.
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
    ...{ kind: sweepKind, shortName: 'fts' },
    description: 'Tries a job of Thaw with other values, and keeps what does best.',
    ...{ nameLengthMax, printedColumns, spec: specSchema() },
    status: { ...object('What the operator has observed.', status), 'x-kubernetes-preserve-unknown-fields': true },
  };
  return definitionYaml(resource, 'services/common/sweep/schema.ts');
}
