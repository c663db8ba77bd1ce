// Lists every value of a job that affects its weights, with its origin and the field that overrides it. Pure.

import { decisiveFields } from '@thaw/job/job-digest.ts';
import { valueAt } from '@thaw/job/problems.ts';
import type { RuleEffect } from '@thaw/job/rules/rule.ts';
import { stageSchema } from '@thaw/job/schema/stage.ts';
import { fieldPath } from '@thaw/job/set-fields.ts';
import type { PreparedJob } from './prepared-job.ts';

export interface ExplainedValue {
  /** The value's path in the resolved job. */
  readonly path: string;
  readonly value: unknown;
  /** Where the value comes from before the rules. */
  readonly origin: 'job file' | 'model' | 'default';
  /** The rules that have set or changed it, in order. */
  readonly rules: readonly string[];
  /** The job file's field that overrides it; null if only another schedule changes it. */
  readonly field: string | null;
}

/** The job file's names for the paths of a resolved job, where they differ. */
const jobFields: Readonly<Record<string, string>> = {
  'model.search': 'model.cut',
  threads: 'trainers.threads',
  engine: 'trainers.engine',
  products: 'trainers.products',
  weights: 'output.weights',
  metric: 'output.metric',
  calibrate: 'output.calibrate',
};
const stageFields: Readonly<Record<string, string>> = {
  select: 'trainable',
  length: 'epochs',
  warmupSteps: 'warmup',
  emaDecay: 'ema',
};
/** The fields that set a value in all stages, including those of a preset. */
const sharedFields: Readonly<Record<string, string>> = {
  length: 'train.schedule.epochs',
  optimizer: 'train.optimizer',
  learningRate: 'train.optimizer',
  microBatch: 'train.microBatch',
  localSteps: 'train.localSteps',
  emaDecay: 'train.ema',
  clipNorm: 'train.gradientClip',
  views: 'data.views',
  sampleLimit: 'train.schedule.headSamples',
  subsetValidation: 'train.schedule.validationInterval',
};

/** `given` is the job file, without the schema's defaults. */
export function explainJob({ job, trace = [] }: Pick<PreparedJob, 'job' | 'trace'>, given: unknown): ExplainedValue[] {
  const isSet = (field: string | null | undefined): boolean =>
    !!field && valueAt(given, fieldPath(field)) !== undefined;
  const { apiVersion: _version, stages: _stages, ...fields } = decisiveFields(job);
  const ofJob = entriesOf({ ...fields, 'trainers.compile': job.trainers.compile ?? false }).map(
    ([path, value]): ExplainedValue => {
      const exact = jobFields[path] ?? path.replace('model.preprocessing', 'model.input');
      const isInput = exact.startsWith('model.input.');
      const names = /\.(height|width)$/.test(exact) ? [exact, 'model.input.size'] : [exact];
      const origin = names.some(isSet) ? 'job file' : isInput || path === 'model.cut' ? 'model' : 'default';
      // The rules for the batch, the head and the recipe work on drafts without a section.
      const rules = rulesAt(trace, [...names, path.replace(/^(model|data|train)\./, '')]);
      return { path, value, origin, rules, field: isInput ? 'model.input' : exact };
    },
  );
  const isListed = isSet('train.schedule.stages');
  const ofStages = job.stages.flatMap((stage, index) =>
    Object.entries(stage).map(([key, value]): ExplainedValue => {
      const name = key === 'length' ? stage.length.kind : (stageFields[key] ?? key);
      const listed = isListed ? `train.schedule.stages[${index}].${name}` : 'train.schedule.stages';
      const own = name in stageSchema.shape ? listed : null;
      const rules = rulesAt(trace, [
        `stages.${index}.${key}`,
        `train.schedule.stages.${index}.${name}`,
        ...(key === 'name' ? ['train.schedule.preset'] : []),
      ]);
      const origin = isSet(own) || isSet(sharedFields[key]) ? 'job file' : 'default';
      return {
        path: `stages.${index}.${key}`,
        value,
        origin,
        rules,
        field: (isListed ? own : null) ?? sharedFields[key] ?? own,
      };
    }),
  );
  return [...ofJob, ...ofStages];
}

const sections = ['model', 'model.preprocessing', 'model.adapters', 'data', 'train'];

function entriesOf(fields: object, prefix = ''): [path: string, value: unknown][] {
  return Object.entries(fields).flatMap(([key, value]) => {
    if (value === undefined) return [];
    return sections.includes(prefix + key) ? entriesOf(value, `${prefix}${key}.`) : [[prefix + key, value]];
  });
}

function rulesAt(trace: readonly RuleEffect[], paths: readonly string[]): string[] {
  const isWithin = (changed: string): boolean => paths.some((path) => `${changed}.`.startsWith(`${path}.`));
  return trace.filter(({ changed }) => changed.some(isWithin)).map(({ rule }) => rule.name);
}

/** One sentence for each setting that has changed more than its own value. */
export function sideEffects({ trace = [] }: Pick<PreparedJob, 'trace'>): string[] {
  return trace.flatMap(({ rule, yieldedTo }) =>
    yieldedTo ? [`${yieldedTo} turns off the default ${rule.name}: ${rule.sets}`] : [],
  );
}
