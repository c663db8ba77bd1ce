// Resolves a validated job file against its model and dataset, filling in every default.

import { badSampleLimitOf } from '@thaw/common/data/bad-sample-limit.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import type { AdvanceRule, Optimizer, ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { type TestViews, viewCount } from '@thaw/tasks/modalities/test-views.ts';
import { resolveClassWeights, trainingClasses } from '@thaw/tasks/objectives/classification/class-weights.ts';
import { isLowerBetter, labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { z } from 'zod';
import { respectingTrained, type TrainedSoFar } from './corrections.ts';
import { hasFirstDefaults, hasFourthDefaults } from './defaults-version.ts';
import { fineTuningBatch, hasFineTuningStage } from './fine-tuning-stage.ts';
import { epochStepsMin, fitPreset } from './fit-preset.ts';
import { foldOf } from './fold.ts';
import type { JobFacts, StageFacts } from './job-facts.ts';
import { scaledStage, shardFactorOf } from './large-dataset.ts';
import { completeLoraStages, hasLoraPreset } from './lora-preset.ts';
import type { ParsedJob } from './parse.ts';
import { presetStages, withAdaptersTrained } from './presets.ts';
import { probeWidthOf, resolveLoss, resolveModel } from './resolve-model.ts';
import type { ResolvedData, ResolvedJob, ResolvedRetention, ResolvedSplit } from './resolved-job.ts';
import { baseShards } from './schema/data.ts';
import { apiVersion, type JobSpec, trainersLimit } from './schema/job.ts';
import { stageSchema } from './schema/stage.ts';
import { defaultEpochs, defaultPreset, optimizerSchema, presetOf, type Schedule } from './schema/train.ts';

type OptimizerChoice = NonNullable<JobSpec['train']['optimizer']>;

/** Default number of augmented views per sample. Each epoch uses one. */
const augmentedViews = 8;

export interface Overrides {
  /**
   * Number of trainers from `--trainers`: it replaces replicas and widens min and max. The result does not depend on
   * it.
   */
  readonly trainers?: number | undefined;
  /** Gives the job the default shards that it would have if the file set train.optimizer. */
  readonly assumesOptimizer?: boolean;
  /** The original `data.views` of a resumed run; used if the job file does not set it. */
  readonly views?: number | undefined;
  /** The original preprocessing of a resumed run, whose sampling is used if the job file does not set it. */
  readonly preprocessing?: object | undefined;
  /** The original `train.microBatch` of a resumed run; used if the job file does not set it. */
  readonly microBatch?: number | undefined;
  /**
   * The original `layerDecay` of each stage of a resumed run. The fastai preset computes it with `**`, which Node.js 24
   * rounds differently, and that would change the job digest.
   */
  readonly layerDecays?: readonly number[] | undefined;
  readonly trained?: TrainedSoFar | undefined;
}

/** Resolves a job. Throws JobInvalid for threads that the engine does not have. */
export function resolveJob(parsed: ParsedJob, facts: JobFacts, overrides: Overrides = {}): ResolvedJob {
  const { metadata, spec: given } = parsed.job;
  // An unchanged default stays unset, because a stage may have a default of its own.
  const original = overrides.microBatch === microBatchOf(given, facts) ? undefined : overrides.microBatch;
  const spec = { ...given, train: { ...given.train, microBatch: given.train.microBatch ?? original } };
  const optimizer = overrides.assumesOptimizer ? defaultOptimizer(facts) : given.train.optimizer;
  const shardFactor = shardFactorOf({ ...given, train: { ...given.train, optimizer } }, facts.labels.values.length);
  const stages = resolveStages(spec, facts, shardFactor).map((stage, index) => {
    const layerDecay = overrides.layerDecays?.[index] ?? stage.layerDecay;
    return Math.abs(layerDecay - stage.layerDecay) <= Number.EPSILON ? { ...stage, layerDecay } : stage;
  });
  return {
    apiVersion,
    name: metadata.name,
    task: spec.task,
    model: resolveModel(parsed, facts, epochStepsOf(spec, facts)),
    data: resolveData(spec, facts, { views: overrides.views, shards: shardFactor * baseShards(spec.data) }),
    train: {
      seed: spec.train.seed,
      microBatch: microBatchOf(spec, facts),
      loss: resolveLoss(spec.train, objectiveOf(spec.task)),
      classWeights: resolveClassWeights(spec.train.classWeights, trainingClasses(facts.labels)),
      mixup: spec.train.mixup ?? null,
      cutmix: spec.train.cutmix ?? null,
      gradientClip: spec.train.gradientClip ?? null,
      // Included only if enabled, so that the digests of jobs without it stay stable.
      ...(spec.train.gradientPrecision === 'int16' && { gradientPrecision: 'int16' as const }),
      l2: spec.train.l2,
      onNonFinite: spec.train.onNonFinite,
    },
    stages: overrides.trained ? respectingTrained(stages, overrides.trained) : stages,
    trainers: resolveTrainers(parsed, facts, overrides),
    output: {
      uri: spec.output.uri ?? `file:out/${metadata.name}`,
      formats: spec.output.formats ?? facts.formats ?? ['tfjs', 'safetensors'],
      weights: spec.output.weights,
      calibrate: spec.output.calibrate,
      metric: selectionMetric(spec, stages),
    },
    snapshot: spec.snapshot,
    ...(spec.bucket && { bucket: spec.bucket }),
    ...(spec.retention && { retention: resolveRetention(spec.retention) }),
    ...(spec.repeat && { repeat: { serve: spec.repeat.serve, keep: spec.repeat.keep } }),
  };
}

/** The validation metric that selects the best epoch of the last stage. */
export function selectionMetric({ output }: JobSpec, stages: readonly ResolvedStage[]): string {
  return output.metric ?? stages.at(-1)?.advanceOn?.metric ?? 'loss';
}

function resolveRetention(retention: NonNullable<JobSpec['retention']>): ResolvedRetention {
  const { source, maxDrop, onExceed } = retention;
  return { source, maxDrop: maxDrop ?? null, onExceed: onExceed ?? 'stop' };
}

function resolveData(
  spec: JobSpec,
  { format, samples }: JobFacts,
  { views, shards }: Pick<Overrides, 'views'> & Pick<ResolvedData, 'shards'>,
): ResolvedData {
  const { task, data, repeat } = spec;
  const { source, columns, encoding, ignore, testViews } = data;
  requireCropped(task, testViews, samples.settings);
  return {
    source,
    format,
    ...(columns && { columns }),
    ...(encoding !== undefined && { encoding }),
    ...(ignore && { ignore }),
    split: resolveSplit(data.split, repeat),
    shards,
    augment: samples.augment,
    views: data.views ?? views ?? (data.augment?.length && !hasLoraPreset(spec) ? augmentedViews : 1),
    ...(testViews && viewCount(testViews) > 1 && { testViews }),
    ...badSampleLimitOf(data),
  };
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
  if (split.folders) return { kind: 'explicit', ...split.folders };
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

const defaultMicroBatch = 16;
/**
 * Default micro-batch size for language models. Every position has a target, so a few sequences already give many
 * training targets and take much memory.
 */
const languageModelMicroBatch = 2;

function microBatchOf(spec: JobSpec, facts: StageFacts): number {
  const { microBatchMax = defaultMicroBatch, labels } = facts;
  const { train, task, data } = spec;
  const { grid, predictions, linearProbe } = objectiveOf(task);
  const defaultBatch = grid?.microBatch ?? (predictions.isGenerative ? languageModelMicroBatch : defaultMicroBatch);
  const samples = labels?.values.length ?? 0;
  const isFineTuned = hasFineTuningStage(spec, samples) && probeWidthOf(spec, facts) !== undefined;
  const { epochSteps, microBatchMin } = isFineTuned ? fineTuningBatch : { epochSteps: epochStepsMin, microBatchMin: 2 };
  const isFitted = labels && linearProbe && !train.schedule?.stages && !hasFirstDefaults(spec);
  const fitted = isFitted ? Math.floor(samples / (baseShards(data) * epochSteps)) : defaultBatch;
  return train.microBatch ?? Math.min(defaultBatch, microBatchMax, Math.max(microBatchMin, fitted));
}

/** The steps of an epoch, before a large dataset gets more shards. */
function epochStepsOf(spec: JobSpec, facts: StageFacts): number {
  return Math.ceil((facts.labels?.values.length || 1) / (baseShards(spec.data) * microBatchOf(spec, facts)));
}

/** Default maximum epochs for chat jobs; undefined for other tasks. */
function defaultChatEpochs(spec: JobSpec, facts: StageFacts): number | undefined {
  if (labelRulesOf(spec.task).textLayout !== 'conversation') return undefined;
  if (!facts.labels) return chatEpochsMax;
  return chatEpochs(facts.labels.values.length, baseShards(spec.data) * microBatchOf(spec, facts));
}

/** The default schedule. For a language model, the preset supplies a lower epoch limit. */
function defaultSchedule(hasHead: boolean): Schedule {
  return hasHead ? { preset: defaultPreset, epochs: defaultEpochs } : { preset: defaultPreset };
}

/** The stages of a job, with a preset expanded. `shardFactor` is above 1 for a large dataset. */
export function resolveStages(spec: JobSpec, facts: StageFacts, shardFactor = 1): ResolvedStage[] {
  const { train, task, model } = spec;
  const hasHead = !objectiveOf(task).predictions.isGenerative;
  const hasAdapters = model.adapters !== undefined;
  const { kind, learningRate } = resolveOptimizer(train.optimizer ?? defaultOptimizer(facts));
  const { epochs, stages } = train.schedule ?? defaultSchedule(hasHead);
  const preset = presetOf(train.schedule);
  const presetList =
    preset &&
    presetStages(preset, {
      epochs,
      learningRate,
      blocks: facts.blocks,
      hasHead,
      hasAdapters,
      learnsClasses: labelRulesOf(task).stored === 'class',
      plateau: objectiveOf(task).plateau,
      textEpochs: defaultChatEpochs(spec, facts),
    });
  const trainSamples = facts.labels?.values.length || 1;
  const fit = {
    trainSamples,
    stepsPerEpoch: epochStepsOf(spec, facts),
    microBatchMax: Math.min(
      defaultMicroBatch,
      facts.microBatchMax ?? (modalityOf(task).opensFiles ? 2 : defaultMicroBatch),
    ),
    blocks: facts.blocks,
    learningRate,
    probeWidth: probeWidthOf(spec, facts),
    isTransformer: facts.isTransformer,
  };
  const expanded = presetList
    ? fitPreset(presetList, spec, fit).map((stage) => stageSchema.parse(stage))
    : (stages ?? []);
  const resolve = (stage: (typeof expanded)[number]): ResolvedStage => ({
    name: stage.name,
    select: stage.trainable ?? withAdaptersTrained(hasHead),
    length:
      stage.steps === undefined ? { kind: 'epochs', epochs: stage.epochs ?? 1 } : { kind: 'steps', steps: stage.steps },
    advanceOn: stage.advanceOn ? advanceRule(stage.advanceOn) : null,
    optimizer: kind,
    learningRate: stage.learningRate ?? learningRate,
    warmupSteps: stage.warmup,
    curve: stage.curve,
    layerDecay: stage.layerDecay,
    batchNorm: stage.batchNorm,
    optimizerState: stage.optimizerState,
    onEnter: stage.onEnter,
    ...(stage.onWorse === 'rollback' && { onWorse: stage.onWorse }),
    l2sp: stage.l2sp,
    microBatch: stage.microBatch ?? microBatchOf(spec, facts),
    // A decay of 0 is equivalent to no EMA.
    emaDecay: (stage.ema ?? train.ema?.decay ?? 0) || null,
  });
  const resolved = expanded.map((stage, index) => {
    const { localSteps = 1, ...scaled } = scaledStage(resolve(stage), spec, {
      trainSamples,
      shardFactor,
      written: stages?.[index],
    });
    return { ...scaled, ...resolveLocalSteps(stage.localSteps ?? train.localSteps ?? localSteps, spec) };
  });
  const hasFreshViews = spec.data.views === undefined && Boolean(facts.samples?.augment.length);
  return hasLoraPreset(spec) ? completeLoraStages(resolved, { hasFreshViews }) : resolved;
}

/** The fields are set only if they change training, so that other jobs keep their digests. One shard has nothing to average. */
function resolveLocalSteps(localSteps: number, spec: JobSpec): Pick<ResolvedStage, 'localSteps' | 'normalizesRounds'> {
  if (localSteps === 1 || spec.data.shards === 1) return {};
  return { localSteps, ...(hasFourthDefaults(spec) && { normalizesRounds: true }) };
}

function advanceRule(rule: NonNullable<z.infer<typeof stageSchema>['advanceOn']>): AdvanceRule {
  return { ...rule, mode: rule.mode ?? (isLowerBetter(rule.metric) ? 'min' : 'max') };
}

function defaultOptimizer({ usualRate: learningRate = 1e-3 }: Pick<JobFacts, 'usualRate'>): OptimizerChoice {
  return optimizerSchema.parse({ adam: { learningRate } });
}

function resolveOptimizer(choice: OptimizerChoice): { kind: Optimizer; learningRate: number } {
  const [name] = Object.keys(choice) as (keyof typeof choice)[];
  invariant(name !== undefined, 'an optimizer without a key passed the schema');
  const { learningRate = 0, ...settings } = choice[name] ?? {};
  return { kind: { kind: name, ...settings } as Optimizer, learningRate };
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
  facts: JobFacts,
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
function resolveEngine(parsed: ParsedJob, { hasTensorflow }: JobFacts): EngineKind {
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

/** Steps after which a model has usually learned the dataset's response format. */
const targetSteps = 100;
const epochsMin = 3;
const chatEpochsMax = 10;

/**
 * The default maximum epochs of a chat job's stage. Packing can turn hundreds of short conversations into a few
 * sequences, so the default for text would give too few steps to learn the response format.
 */
function chatEpochs(sequences: number, sequencesPerStep: number): number {
  return Math.min(Math.max(Math.ceil((targetSteps * sequencesPerStep) / sequences), epochsMin), chatEpochsMax);
}
