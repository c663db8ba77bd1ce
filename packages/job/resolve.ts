// Resolves a validated job file against its model and dataset, filling in every default.

import { badSampleLimitOf } from '@thaw/common/data/bad-sample-limit.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shownSource } from '@thaw/common/errors/without-secrets.ts';
import { bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import { type Optimizer, type ResolvedStage, regularStages } from '@thaw/schedule/resolved-stage.ts';
import { defaultCopyRecipe } from '@thaw/tasks/modalities/clips/copies/copy-recipe.ts';
import { type TestViews, viewCount } from '@thaw/tasks/modalities/test-views.ts';
import { resolveClassWeights, trainingClasses } from '@thaw/tasks/objectives/classification/class-weights.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { foldOf } from './fold.ts';
import type { JobFacts, StageFacts } from './job-facts.ts';
import { trainSizeOf } from './job-facts.ts';
import type { ParsedJob } from './parse.ts';
import { resolveLoss, resolveModel } from './resolve-model.ts';
import type { HashSplit, ResolvedData, ResolvedJob, ResolvedRetention, ResolvedSplit } from './resolved-job.ts';
import { batchOf } from './rules/batch-rules.ts';
import { withHeadSamples } from './rules/bounded-head.ts';
import { hasClips } from './rules/input-rules.ts';
import { probeWidthOf } from './rules/linear-probe.ts';
import { hasLoraPreset } from './rules/lora-preset.ts';
import type { ScheduleFacts } from './rules/stage-draft.ts';
import { defaultLearningRate } from './rules/stage-draft.ts';
import { stagesOf } from './rules/stage-rules.ts';
import { baseShards } from './schema/data.ts';
import { apiVersion, type JobSpec, trainersLimit } from './schema/job.ts';
import { optimizerSchema } from './schema/train.ts';

type OptimizerChoice = NonNullable<JobSpec['train']['optimizer']>;

/** Default number of augmented views per sample. Each epoch uses one. */
const augmentedViews = 8;

export interface Overrides {
  /**
   * Number of trainers from `--trainers`: it replaces replicas and widens min and max. The result does not depend on
   * it.
   */
  readonly trainers?: number | undefined;
}

/** Resolves a job. Throws JobInvalid for threads that the engine does not have. */
export function resolveJob(parsed: ParsedJob, facts: JobFacts, overrides: Overrides = {}): ResolvedJob {
  const { metadata, spec } = parsed.job;
  const schedule = scheduleFacts(spec, facts);
  const stages = stagesOf(schedule);
  const { output, ...operation } = resolveOperation(parsed, facts, overrides);
  return {
    apiVersion,
    name: metadata.name,
    task: spec.task,
    model: resolveModel(parsed, { ...withHeadSamples(schedule), ...facts }),
    data: resolveData(spec, facts, schedule.shards),
    train: {
      seed: spec.train.seed,
      microBatch: schedule.microBatch,
      loss: resolveLoss(spec.train, objectiveOf(spec.task)),
      classWeights: resolveClassWeights(spec.train.classWeights, trainingClasses(facts.labels)),
      mixup: spec.train.mixup ?? null,
      cutmix: spec.train.cutmix ?? null,
      gradientClip: spec.train.gradientClip ?? null,
      // Included only if enabled, so that the digests of jobs without it stay stable.
      ...(spec.train.gradientPrecision === 'int16' && { gradientPrecision: 'int16' as const }),
      l2: spec.train.l2,
      onNonFinite: spec.train.onNonFinite ?? 'fail',
    },
    stages,
    ...operation,
    output: {
      ...output,
      formats: spec.output.formats ?? facts.formats ?? ['tfjs', 'safetensors'],
      weights: spec.output.weights,
      calibrate: spec.output.calibrate,
      metric: selectionMetric(spec, stages),
    },
    ...(spec.retention && { retention: resolveRetention(spec.retention) }),
  };
}

/** Resolves the fields that say where and on how many trainers a job runs. Every resume resolves them again. */
export function resolveOperation(parsed: ParsedJob, facts: Pick<JobFacts, 'hasTensorflow'>, overrides: Overrides) {
  const { metadata, spec } = parsed.job;
  return {
    trainers: resolveTrainers(parsed, facts, overrides),
    output: {
      uri: spec.output.uri ?? `file:out/${metadata.name}`,
      ...(spec.output.modelUri && { modelUri: spec.output.modelUri }),
    },
    snapshot: spec.snapshot,
    ...(spec.bucket && { bucket: spec.bucket }),
    ...(spec.repeat && { repeat: { serve: spec.repeat.serve, keep: spec.repeat.keep } }),
  };
}

/** The validation metric that selects the best epoch of the last stage. */
export function selectionMetric({ output }: JobSpec, stages: readonly ResolvedStage[]): string {
  const last = regularStages(stages).at(-1);
  return output.metric ?? last?.selectsBy ?? last?.advanceOn?.metric ?? 'loss';
}

function resolveRetention(retention: NonNullable<JobSpec['retention']>): ResolvedRetention {
  const { source, maxDrop, onExceed } = retention;
  return { source, maxDrop: maxDrop ?? null, onExceed: onExceed ?? 'stop' };
}

function resolveData(spec: JobSpec, { format, samples }: JobFacts, shards: number): ResolvedData {
  const { task, data, repeat } = spec;
  const { source, columns, encoding, ignore, testViews } = data;
  requireCropped(task, testViews, samples.settings);
  return {
    source: shownSource(source),
    format,
    ...(columns && { columns }),
    ...(encoding !== undefined && { encoding }),
    ...(ignore && { ignore }),
    split: resolveSplit(data.split, repeat),
    shards,
    augment: samples.augment,
    views: data.views ?? (data.augment?.length && !hasLoraPreset(spec) ? augmentedViews : 1),
    ...(testViews && viewCount(testViews) > 1 && { testViews }),
    ...nearDuplicateRule(spec),
    ...(hasClips(spec) && { copyRecipe: defaultCopyRecipe }),
    ...badSampleLimitOf(data),
  };
}

function nearDuplicateRule({ task, data }: JobSpec): Pick<ResolvedData, 'nearDuplicates'> {
  // Texts are compared before they are split.
  if (modalityOf(task).canBeInline) return {};
  // A job that names its groups has said which samples come from one recording.
  return { nearDuplicates: task === 'videoClassification' && data.split.group === undefined ? 'scenes' : 'copies' };
}

/** Throws JobInvalid if test crops are requested although the model's input is not cropped. */
function requireCropped(task: JobSpec['task'], views: TestViews | undefined, settings: object): void {
  if (!views || views.crops === 1 || modalityOf(task).isCropped?.(settings)) return;
  throw new ThawError(
    'JobInvalid',
    `spec.data.testViews.crops: found ${views.crops}, but the model's input is not cropped; expected 1, or model.input.resize: crop`,
  );
}

export function resolveSplit(split: JobSpec['data']['split'], repeat?: JobSpec['repeat']): ResolvedSplit {
  const official = split.official && { isOfficial: true as const };
  const byHash = resolveHashSplit(split, repeat);
  if (!split.folders) return { ...byHash, ...official };
  const splitsAgain = split.train !== undefined || split.fold !== undefined;
  return { kind: 'explicit', ...split.folders, ...(splitsAgain && { again: byHash }), ...official };
}

/** Returns the settings for splitting by hash, which also apply if the dataset's own splits are replaced. */
export function hashSplitOf(split: ResolvedSplit): HashSplit {
  return split.kind === 'hash' ? split : (split.again ?? resolveHashSplit({}));
}

function resolveHashSplit(split: JobSpec['data']['split'], repeat?: JobSpec['repeat']): HashSplit {
  const { train = 0.8, validation = 0.1, test = 0.1, group, fold } = split;
  return {
    kind: 'hash',
    train,
    validation,
    test,
    ...(group !== undefined && { group }),
    ...(fold !== undefined && { fold: foldOf(fold) }),
    ...(repeat && { isStable: true }),
  };
}

/** The stages of a job, with a preset expanded. */
export function resolveStages(spec: JobSpec, facts: StageFacts): readonly ResolvedStage[] {
  return stagesOf(scheduleFacts(spec, facts));
}

function scheduleFacts(spec: JobSpec, facts: StageFacts): ScheduleFacts {
  const optimizer = spec.train.optimizer ?? defaultOptimizer(facts);
  const { microBatch, shards } = batchOf({ ...facts, spec });
  const trainSamples = trainSizeOf(facts.labels) || 1;
  return {
    ...facts,
    ...resolveOptimizer(optimizer),
    spec,
    isRateSet: spec.train.optimizer !== undefined,
    epochs: spec.train.schedule?.epochs,
    microBatch,
    shards,
    trainSamples,
    stepsPerEpoch: Math.ceil(trainSamples / (baseShards(spec.data) * microBatch)),
    probeWidth: probeWidthOf(spec, facts),
  };
}

function defaultOptimizer(facts: StageFacts): OptimizerChoice {
  return optimizerSchema.parse({ adam: { learningRate: defaultLearningRate(facts) } });
}

function resolveOptimizer(choice: OptimizerChoice): { optimizer: Optimizer; learningRate: number } {
  const [name] = Object.keys(choice) as (keyof typeof choice)[];
  invariant(name !== undefined, 'an optimizer without a key passed the schema');
  const { learningRate = 0, ...settings } = choice[name] ?? {};
  return { optimizer: { kind: name, ...settings } as Optimizer, learningRate };
}

function resolveCache({ memory, disk, shared, alsoFor }: NonNullable<ParsedJob['job']['spec']['trainers']['cache']>) {
  return {
    ...(memory !== undefined && { memoryBytes: bytesOfQuantity(memory) }),
    ...(disk !== undefined && { diskBytes: bytesOfQuantity(disk) }),
    ...(shared !== undefined && { shared }),
    ...(alsoFor !== undefined && { alsoFor }),
  };
}

function resolveTrainers(
  parsed: ParsedJob,
  facts: Pick<JobFacts, 'hasTensorflow'>,
  { trainers: trainersOverride }: Overrides,
): ResolvedJob['trainers'] {
  const { trainers, data } = parsed.job.spec;
  const replicas = trainersOverride ?? trainers.replicas;
  return {
    replicas,
    min: Math.min(trainers.min, replicas),
    max: Math.max(trainers.max ?? trainersLimit, replicas),
    ...(trainers.max === undefined && { autoscaleMax: Math.max(baseShards(data), replicas) }),
    threads: trainers.threads,
    engine: resolveEngine(parsed, facts),
    gpus: trainers.gpus,
    // On a CPU float32 is the default, so writing it must not change a digest. On a GPU it turns TF32 off.
    ...(trainers.products && (trainers.products !== 'float32' || trainers.gpus > 0) && { products: trainers.products }),
    ...(trainers.cache && { cache: resolveCache(trainers.cache) }),
  };
}

/** Chooses one engine for the whole job, because engines differ bitwise. Only TensorFlow supports GPUs and bfloat16. */
function resolveEngine(parsed: ParsedJob, { hasTensorflow }: Pick<JobFacts, 'hasTensorflow'>): EngineKind {
  const { engine, threads, gpus, products } = parsed.job.spec.trainers;
  if (engine !== 'auto') return engine;
  if (hasTensorflow || gpus > 0 || products === 'bfloat16') return 'tensorflow';
  if (threads === 1) return 'wasm';
  const location = parsed.where(['spec', 'trainers', 'threads']);
  throw new ThawError(
    'JobInvalid',
    `${location}: found ${threads}, but TensorFlow is not installed, so engine auto selects wasm, ` +
      'which is single-threaded; expected 1',
  );
}
