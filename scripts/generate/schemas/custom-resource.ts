// Generates the FineTuneJob CRD from the job schema, so that the same YAML is a local job file and a cluster object.
// Kubernetes applies the same defaults and validation as the schema.

import { nameLengthMax } from '@thaw/cluster/names.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { podFields, preprocessingSchema } from '@thaw/job/schema/cluster.ts';
import { defaultShards } from '@thaw/job/schema/data.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import { jobJsonSchema } from '@thaw/job/schema/json-schema.ts';
import { definitionYaml } from './resource-definition.ts';
import { statusSchema } from './status-schema.ts';
import { atMostOne, type CelRule, exactlyOne, type RulesAt, structural } from './structural-schema.ts';

const printedColumns = [
  { name: 'State', type: 'string', jsonPath: '.status.state' },
  { name: 'Progress', type: 'integer', jsonPath: '.status.progress.percent', description: 'Percent complete.' },
  { name: 'Stage', type: 'string', jsonPath: '.status.progress.stage' },
  { name: 'Loss', type: 'string', jsonPath: '.status.progress.loss' },
  { name: 'Trainers', type: 'string', jsonPath: '.status.trainers.readyOfWanted', description: 'Ready / desired.' },
  { name: 'Now', type: 'string', jsonPath: '.status.progress.now', description: 'Current activity.' },
  {
    name: 'ETA',
    type: 'string',
    jsonPath: '.status.progress.estimatedRemaining',
    description: 'Estimated remaining time, such as 1h20m.',
  },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.reason',
    description: 'Why the job is blocked. See the conditions for details.',
  },
  { name: 'Bottleneck', type: 'string', jsonPath: '.status.progress.bottleneck', priority: 1 },
  { name: 'Served', type: 'string', jsonPath: '.status.repeat.served', priority: 1 },
  { name: 'Next', type: 'string', jsonPath: '.status.repeat.nextRunTime', priority: 1 },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
] as const;

const bounds = 'trainers.min <= trainers.replicas <= trainers.max is expected';
/** Message for a job without trainers. The field's own minimum would only report that 0 is too small. */
const noTrainers = 'trainers.replicas must be at least 1; to stop all pods, set spec.suspend to true';

/**
 * Cross-field rules, keyed by the path of their object. Rules for trainers are attached to the whole spec, because
 * Kubernetes validates the default of trainers, {}, before it fills in min and replicas.
 */
const rules: RulesAt = {
  spec: [
    { rule: 'self.trainers.replicas >= 1', message: noTrainers },
    { rule: 'self.trainers.min <= self.trainers.replicas', message: bounds },
    { rule: '!has(self.trainers.max) || self.trainers.replicas <= self.trainers.max', message: bounds },
    {
      rule: `self.trainers.min <= (has(self.data.shards) ? self.data.shards : ${defaultShards})`,
      message: 'trainers.min must be at most data.shards',
    },
    ...['task', 'model', 'data', 'train', 'output', 'snapshot'].map((field) => unchanged(field)),
    ...['threads', 'gpus'].map((field) => unchanged(`trainers.${field}`)),
    unchangedEngine(),
    unchangedOptional('trainers.matmulPrecision'),
    unchangedOptional('trainers.products'),
    unchangedOptional('trainers.cache'),
    unchangedOptional('bucket'),
    unchangedOptional('retention'),
    unchangedOptional('workspace'),
    {
      rule: 'has(self.repeat) == has(oldSelf.repeat)',
      message: 'repeat cannot be changed to or from none; create another job',
    },
    ...Object.keys(podFields).flatMap((field) =>
      field === 'template' ? [] : [unchangedOptional(`trainers.${field}`), unchangedIn('coordinator', field)],
    ),
    ...Object.keys(preprocessingSchema.shape).flatMap((field) =>
      field === 'template' ? [] : [unchangedIn('preprocessing', field)],
    ),
  ],
  'spec.train.schedule': [
    atMostOne(['preset', 'stages']),
    {
      rule: 'has(self.preset) || has(self.stages) || has(self.epochs)',
      message: 'preset, stages or epochs is expected',
    },
  ],
  'spec.train.schedule.stages[]': [exactlyOne(['epochs', 'steps'])],
};

/**
 * Makes a field immutable. The rule is attached to the whole spec, because a rule on the field is skipped when the
 * field is added or removed.
 */
function unchanged(field: string): CelRule {
  return { rule: `self.${field} == oldSelf.${field}`, message: `${field} cannot be changed; create another job` };
}

function unchangedOptional(field: string): CelRule {
  const both = `has(self.${field}) == has(oldSelf.${field})`;
  const { rule, message } = unchanged(field);
  return { rule: `${both} && (!has(self.${field}) || ${rule})`, message };
}

/**
 * Allows tensorflow to become auto: older objects store tensorflow as their default, and both select the same engine.
 */
function unchangedEngine(): CelRule {
  const { rule, message } = unchanged('trainers.engine');
  const isDefault = "(oldSelf.trainers.engine == 'tensorflow' && self.trainers.engine == 'auto')";
  return { rule: `${rule} || ${isDefault}`, message };
}

/** Makes a field of an optional object immutable. */
function unchangedIn(parent: string, field: string): CelRule {
  const fieldPath = `${parent}.${field}`;
  const has = (self: string): string => `(has(${self}.${parent}) && has(${self}.${fieldPath}))`;
  const { rule, message } = unchanged(fieldPath);
  return { rule: `${has('self')} == ${has('oldSelf')} && (!${has('self')} || ${rule})`, message };
}

/** The text of deploy/k8s/cluster/finetunejobs.crd.yaml. */
export function customResourceYaml(): string {
  const spec = structural(jobJsonSchema(), rules).properties?.spec;
  invariant(spec !== undefined, 'the job schema has a spec');
  const resource = {
    kind: jobKind,
    shortName: 'ftj',
    description: 'A Thaw fine-tuning job.',
    nameLengthMax,
    printedColumns,
    spec,
    status: statusSchema,
    scale: {
      specReplicasPath: '.spec.trainers.replicas',
      statusReplicasPath: '.status.trainers.replicas',
      labelSelectorPath: '.status.trainers.selector',
    },
  };
  return definitionYaml(resource, 'packages/job/schema');
}
