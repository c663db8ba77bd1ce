// The custom resource definition of a FineTuneJob, made from the job schema: the same YAML is a job file on a laptop
// and an object on a cluster. Kubernetes itself fills in the same defaults and refuses what the schema refuses.

import { nameLengthMax } from '@thaw/common/cluster/names.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { podFields } from '@thaw/common/job/schema/cluster.ts';
import { jobKind } from '@thaw/common/job/schema/job.ts';
import { jobJsonSchema } from '@thaw/common/job/schema/json-schema.ts';
import { definitionYaml } from './resource-definition.ts';
import { statusSchema } from './status-schema.ts';
import { type CelRule, exactlyOne, type RulesAt, structural } from './structural-schema.ts';

const printedColumns = [
  { name: 'State', type: 'string', jsonPath: '.status.state' },
  { name: 'Progress', type: 'integer', jsonPath: '.status.progress.percent', description: 'Done part, in percent.' },
  { name: 'Stage', type: 'string', jsonPath: '.status.progress.stage' },
  { name: 'Loss', type: 'string', jsonPath: '.status.progress.loss' },
  { name: 'Trainers', type: 'string', jsonPath: '.status.trainers.readyOfWanted', description: 'Ready / wanted.' },
  { name: 'Now', type: 'string', jsonPath: '.status.progress.now', description: 'What trainers do now.' },
  { name: 'ETA', type: 'string', jsonPath: '.status.progress.estimatedRemaining', description: 'At most, as 1h20m.' },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.reason',
    description: 'What is in the way; conditions say more.',
  },
  { name: 'Served', type: 'string', jsonPath: '.status.repeat.served', priority: 1 },
  { name: 'Next', type: 'string', jsonPath: '.status.repeat.nextRunTime', priority: 1 },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
] as const;

const bounds = 'trainers.min <= trainers.replicas <= trainers.max is expected';
/** Message for a job without trainers: the bound of the field would say no more than that 0 is too small. */
const noTrainers = 'trainers.replicas is at least 1; for a job without pods set spec.suspend to true';
const wholeShards =
  'at most data.shards unless trainers.cache.shared is there, because a trainer computes whole shards';
const isShared = '(has(self.trainers.cache) && has(self.trainers.cache.shared))';

/**
 * Rules between fields, by the path of the object they stand on. Those on trainers stand on the whole spec too:
 * Kubernetes checks the default of trainers, {}, against its rules before it fills in min and replicas.
 */
const rules: RulesAt = {
  spec: [
    { rule: 'self.trainers.replicas >= 1', message: noTrainers },
    { rule: 'self.trainers.min <= self.trainers.replicas', message: bounds },
    { rule: '!has(self.trainers.max) || self.trainers.replicas <= self.trainers.max', message: bounds },
    { rule: 'self.trainers.min <= self.data.shards', message: 'trainers.min is at most data.shards' },
    {
      rule: `${isShared} || self.trainers.replicas <= self.data.shards`,
      message: `trainers.replicas is ${wholeShards}`,
    },
    {
      rule: `${isShared} || !has(self.trainers.max) || self.trainers.max <= self.data.shards`,
      message: `trainers.max is ${wholeShards}`,
    },
    ...['task', 'model', 'data', 'train', 'output', 'snapshot'].map((field) => unchanged(field)),
    ...['threads', 'gpus'].map((field) => unchanged(`trainers.${field}`)),
    unchangedEngine(),
    unchangedOptional('trainers.products'),
    unchangedOptional('trainers.cache'),
    unchangedOptional('retention'),
    unchangedOptional('workspace'),
    {
      rule: 'has(self.repeat) == has(oldSelf.repeat)',
      message: 'repeat cannot be changed to or from none; create another job',
    },
    ...Object.keys(podFields).flatMap((field) =>
      field === 'template' ? [] : [unchangedOptional(`trainers.${field}`), unchangedOfCoordinator(field)],
    ),
  ],
  'spec.train.schedule': [exactlyOne(['preset', 'stages'])],
  'spec.train.schedule.stages[]': [exactlyOne(['epochs', 'steps'])],
};

/**
 * Forbids changes of a field. Such rules stand on the whole spec: a rule on a field is skipped when the field comes or
 * goes.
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
 * Objects that were made when tensorflow was the default have it, and the same file says auto now, which becomes the
 * same.
 */
function unchangedEngine(): CelRule {
  const { rule, message } = unchanged('trainers.engine');
  const isDefault = "(oldSelf.trainers.engine == 'tensorflow' && self.trainers.engine == 'auto')";
  return { rule: `${rule} || ${isDefault}`, message };
}

/** Forbids changes of a field of the coordinator, which may be left out as a whole. */
function unchangedOfCoordinator(field: string): CelRule {
  const place = `coordinator.${field}`;
  const has = (self: string): string => `(has(${self}.coordinator) && has(${self}.${place}))`;
  const { rule, message } = unchanged(place);
  return { rule: `${has('self')} == ${has('oldSelf')} && (!${has('self')} || ${rule})`, message };
}

/** The text of deploy/k8s/cluster/finetunejobs.crd.yaml. */
export function customResourceYaml(): string {
  const spec = structural(jobJsonSchema(), rules).properties?.spec;
  invariant(spec !== undefined, 'the job schema has a spec');
  const resource = {
    ...{ kind: jobKind, shortName: 'ftj', description: 'A fine-tuning job of Thaw.' },
    ...{ nameLengthMax, printedColumns, spec, status: statusSchema },
    scale: {
      specReplicasPath: '.spec.trainers.replicas',
      statusReplicasPath: '.status.trainers.replicas',
      labelSelectorPath: '.status.trainers.selector',
    },
  };
  return definitionYaml(resource, 'services/common/job/schema');
}
