// Prepares a job file for training: the resolved job, the model with its initialized head, the data manifest and the
// stage sizes. It starts no processes and writes no outputs, so `thaw plan` and `thaw validate` use it too. All user
// errors are detected here and reported with their location in the file.

import path from 'node:path';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { trainersHaveTensorflow } from '@thaw/common/environment/tensorflow-library.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { type ChunkedData, chunkSamples } from '@thaw/datasets/chunking/chunk-samples.ts';
import type { ChunkingCallback } from '@thaw/datasets/chunking/chunking-progress.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { eosTokenFor } from '@thaw/datasets/eos-token.ts';
import { type IndexedDataset, indexDataset } from '@thaw/datasets/index-dataset.ts';
import type { IndexOptions } from '@thaw/datasets/locate-source.ts';
import { inspectUnlessPassed, sampleWarnings } from '@thaw/datasets/sample-warnings.ts';
import { listPage } from '@thaw/fetching/list-objects.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { defaultAdaptedLayers } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { microBatchMaxOf } from '@thaw/graph/block-size.ts';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import { latestDefaults } from '@thaw/job/defaults-version.ts';
import { jobDigest } from '@thaw/job/job-digest.ts';
import type { JobFacts } from '@thaw/job/job-facts.ts';
import { trainSizeOf } from '@thaw/job/job-facts.ts';
import { lossMaskStats } from '@thaw/job/loss-mask-stats.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { type Overrides, resolveJob } from '@thaw/job/resolve.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { denseRules } from '@thaw/job/rules/dense-rules.ts';
import { gridRules } from '@thaw/job/rules/input-rules.ts';
import { optionsOf } from '@thaw/job/rules/option-rules.ts';
import { recipeRules } from '@thaw/job/rules/recipe-rules.ts';
import type { RuleEffect } from '@thaw/job/rules/rule.ts';
import { applyRules } from '@thaw/job/rules/rule.ts';
import type { Recipe } from '@thaw/job/rules/video-recipe.ts';
import { baseShards } from '@thaw/job/schema/data.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { withAdapterWeights } from '@thaw/models/adapted-model.ts';
import { defaultFormats } from '@thaw/models/require-formats.ts';
import { pretrainedOutputs } from '@thaw/models/sources/pretrained-head.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { buildTrainableModel, type TrainableModel } from './build-model.ts';
import { measuredSeconds, type SamplingOptions, samplingWarnings, typicalSeconds } from './clip-sampling.ts';
import { centerCropOf, cropWarnings } from './crop-warnings.ts';
import { locateDataField, locateRetentionField, withJobLocation } from './error-locations.ts';
import { jobWarnings } from './job-warnings.ts';
import { isTransformer, learningRateWarnings, localRateWarnings } from './learning-rate-warnings.ts';
import { openPretrained, type Pretrained } from './open-pretrained.ts';
import { planJob, sampleCounts } from './plan-job.ts';
import { prepareStages } from './prepare-stages.ts';
import type { PreparedJob } from './prepared-job.ts';
import { preprocessingWarnings } from './preprocessing-pods.ts';
import { openPreviousTask, type PreviousTask, withPreviousTask } from './previous-task.ts';
import { precisionWarnings, scheduleWarnings } from './schedule-warnings.ts';
import { type StoredDataset, storedChunks } from './stored-dataset.ts';

export interface PrepareOptions {
  readonly jobText: string;
  /** Name of the job file in error messages. */
  readonly fileName: string;
  /** Fields that the command line sets instead of the file. */
  readonly set?: readonly string[] | undefined;
  /** Base folder for relative `file:` sources. */
  readonly baseDir: string;
  /** Cache folder for examples and downloads. */
  readonly cacheDirectory: string;
  /** Whether to cache file and weight digests. False for a command that writes nothing. */
  readonly keepsDigests?: boolean;
  /** Credentials and endpoint for s3: sources. */
  readonly s3?: S3Environment | undefined;
  /** Endpoint and token for hf: sources. */
  readonly hub?: HubEnvironment | undefined;
  /** The model of a resumed run: the same source is opened at the same commit. */
  readonly begunWith?: { readonly source: string; readonly commit: string } | undefined;
  /** The defaults version of a resumed run; used if the job file does not set it. */
  readonly defaults?: number;
  /** The dataset of a resumed run; used instead of the job's source. */
  readonly stored?: StoredDataset | undefined;
  /** The job's dataset, if the caller has indexed it already. */
  readonly indexed?: IndexedDataset | undefined;
  readonly fetching?: IndexOptions['fetching'];
  readonly onListed?: IndexOptions['onListed'];
  readonly dataRules?: IndexOptions['dataRules'];
  /** Progress callback for tokenizing or windowing the samples, if that takes long. */
  readonly cutting?: ChunkingCallback;
  readonly overrides?: Overrides;
  /** Whether `engine: auto` may select TensorFlow. Default: whether this checkout or container image has it. */
  readonly hasTensorflow?: boolean;
}

/** Prepares the job. Throws a ThawError that names the field, its value and the expected value. */
export async function prepareJob(options: PrepareOptions): Promise<PreparedJob> {
  const file = parseJobFile(options.jobText, options.fileName, options.set);
  const spec = { ...file.job.spec, defaults: file.job.spec.defaults ?? options.defaults };
  const parsed = { ...file, job: { ...file.job, spec } };
  return withJobLocation(parsed, () => prepareParsed(parsed, options));
}

async function prepareParsed(parsed: ParsedJob, options: PrepareOptions): Promise<PreparedJob> {
  const { baseDir, cacheDirectory, keepsDigests, dataRules, s3, fetching, onListed, overrides = {} } = options;
  const { hub, begunWith, stored, cutting, hasTensorflow = trainersHaveTensorflow() } = options;
  const sourceOptions = { baseDirectory: baseDir, cacheDirectory, keepsDigests, dataRules, fetching, onListed, s3 };
  const index = async (endMark?: string) =>
    options.indexed ??
    withJobLocation(
      parsed,
      () => indexDataset({ ...dataSpecOf(parsed.job.spec), endMark }, sourceOptions),
      locateDataField,
    );
  // Some tasks need the dataset before the model. For dense prediction, image sizes determine the input size. For
  // labeled texts, the data shows whether samples are sentence pairs, which need token type IDs in some models.
  const { grid, labels } = objectiveOf(parsed.job.spec.task);
  const needsDataFirst = grid || (modalityOf(parsed.job.spec.task).canBeInline && !labelRules(labels).isUnlabeled);
  const earlyDataset = needsDataFirst ? (stored?.data ?? (await index())) : null;
  const trace: RuleEffect[] = [];
  const given = parsed.job.spec;
  const spec = earlyDataset
    ? applyRules(gridRules, given, { spec: given, trace, manifest: earlyDataset.manifest })
    : given;
  // The number and durations of the videos determine a video model's input, after the model is known to exist.
  let [dataset, seconds]: [IndexedDataset | undefined, Promise<number | undefined>?] = [earlyDataset ?? stored?.data];
  const videos = async (): Promise<IndexedDataset> => (dataset ??= await index());
  const measure = async () => typicalSeconds(await videos());
  const countTrainSamples = async () => sampleCounts((await videos()).manifest).train;
  const sampling: SamplingOptions = {
    trace,
    startedWith: overrides.preprocessing,
    seconds: () => (seconds ??= measure()),
  };
  const pretrained = await openPretrained(
    { parsed, spec },
    { ...sourceOptions, hub, begunWith, trace, sampling, countTrainSamples, arePairs: earlyDataset?.arePairs },
  );
  dataset ??= await index(await eosTokenFor(spec.task, pretrained.source.tokenizer));
  const data = dataset;
  requireOneSplit(spec, data);
  const { source, samples } = pretrained;
  const chunking = { modality: modalityOf(spec.task), spec, source, cacheDirectory, dataRules, cutting };
  const cut = stored
    ? storedChunks(stored, samples)
    : await withJobLocation(parsed, () => chunkSamples({ data, samples }, chunking), locateDataField);
  const completed = withRecipe(parsed, pretrained, { ...factsOf(spec, pretrained, cut), hasTensorflow, trace });
  const job = resolveJob(completed.parsed, completed.facts, overrides);
  const model = await buildTrainableModel(
    { parsed, job, pretrained },
    { classes: cut.data.manifest.classes, baseDirectory: baseDir },
  );
  const original = model.learned ? withAdapterWeights(source, model.learned) : source;
  const previousTask = await withJobLocation(
    parsed,
    () => openPreviousTask(job, original, sourceOptions),
    locateRetentionField,
  );
  const prepared = await assemble(parsed, { job, model, cut, previousTask, sampling, trace }, options);
  return { ...prepared, ...(await withJobLocation(parsed, () => sharedCacheLocation(job, options))) };
}

/** Completes the job file with the recipe of its task. */
function withRecipe(parsed: ParsedJob, { source, trunk }: Pretrained, facts: JobFacts) {
  const given = parsed.job.spec;
  const known = {
    ...facts,
    spec: given,
    trunk,
    isDetector: source.detectorClasses !== undefined,
    trainSamples: trainSizeOf(facts.labels),
  };
  const recipe: Recipe = { ...applyRules(denseRules, given, known), augment: facts.samples.augment };
  const { augment, search, ...spec } = applyRules(recipeRules, recipe, known);
  return {
    parsed: { ...parsed, job: { ...parsed.job, spec } },
    facts: { ...facts, samples: { ...facts.samples, augment }, search },
  };
}

/** Rejects split fractions if a column assigns the splits, because the fractions would be ignored. */
function requireOneSplit({ data: { split } }: JobSpec, { dividedBy }: IndexedDataset): void {
  if (dividedBy !== 'column' || split.train === undefined) return;
  throw new ThawError(
    'JobInvalid',
    'spec.data.split: found fractions, but the dataset assigns the splits, by a column "split" or by file names; remove one of the two',
  );
}

/** Collects the defaults that come from the model and the dataset. */
function factsOf(
  { model, task, defaults }: JobSpec,
  { source, trunk, isShortened }: Pretrained,
  { data: { manifest, format }, samples }: ChunkedData,
): Omit<JobFacts, 'hasTensorflow'> {
  return {
    labels: { names: manifest.classes, values: manifest.sets.train.labels, skeleton: manifest.skeleton },
    defaultCut: source.defaultCut,
    hasOwnCut: model.cut !== undefined && !(isShortened && optionsOf({ task, defaults }).keepsHeadAtDepth),
    features: outputShapeOf(trunk),
    usualFeatures: source.usualFeatures,
    usualHead: source.usualHead,
    usualRate: source.usualRate,
    formats: defaultFormats(trunk, model.head),
    adaptedLayers: defaultAdaptedLayers(trunk),
    dropout: source.dropout,
    blocks: rankableBlocks(trunk).length,
    microBatchMax: microBatchMaxOf(trunk),
    isTransformer: isTransformer(trunk),
    hasPretrainedHead:
      pretrainedOutputs(source, { labels: objectiveOf(task).labels, classes: manifest.classes }) !== null,
    format,
    samples,
  };
}

interface Parts {
  readonly job: ResolvedJob;
  readonly model: TrainableModel;
  /** The dataset after tokenization or windowing. */
  readonly cut: ChunkedData;
  readonly previousTask: PreviousTask | null;
  readonly sampling: SamplingOptions;
  readonly trace: RuleEffect[];
}

async function assemble(
  parsed: ParsedJob,
  { job: resolved, model, cut, previousTask, sampling, trace }: Parts,
  options: PrepareOptions,
): Promise<PreparedJob> {
  const { graph, source, learned } = model;
  const data = previousTask && !options.stored ? withPreviousTask(cut.data, previousTask) : cut.data;
  const { manifest, root, remote, missing, reading, labelForm } = data;
  const { job, stages } = await prepareStages(parsed, {
    job: resolved,
    graph,
    manifest,
    weights: model.weights,
    trace,
  });
  const digest = jobDigest(job, { model: source.digest, data: manifest.digest });
  const { defaults = latestDefaults, preprocessing } = parsed.job.spec;
  const warnings = [
    ...(source.warnings ?? []),
    ...cut.samples.warnings,
    ...data.warnings,
    ...(await inspectSamples(job, data, options)),
    ...(await samplingWarnings(job, source, sampling)),
    ...jobWarnings(parsed, job, { graph, trainSamples: sampleCounts(manifest).train, classes: manifest.classes }),
    ...scheduleWarnings(parsed, model, stages),
    ...precisionWarnings(parsed, stages),
    ...learningRateWarnings(parsed.job.spec, graph, stages),
    ...localRateWarnings(parsed.job.spec, job),
    ...preprocessingWarnings({ job, defaults, preprocessing }),
    ...stages.flatMap((stage) => stage.warnings),
  ];
  const { pretrained, tokenizer, transformersConfig, torchModules } = source;
  return {
    job,
    jobDigest: digest,
    defaults,
    ...(preprocessing && { preprocessing }),
    trace,
    modelDigest: source.digest,
    ...(parsed.job.spec.train.schedule?.stages === undefined && { hasPreset: true }),
    ...(job.data.shards !== baseShards(parsed.job.spec.data) && { hasScaledBatch: true }),
    origin: source.origin,
    ...(pretrained && { pretrained }),
    graph,
    ...(previousTask && {
      previousGraph: graph.adapters ? withAdapters(previousTask.graph, graph.adapters) : previousTask.graph,
    }),
    weights: new Map([...model.weights, ...(previousTask?.weights ?? [])]),
    manifest,
    dataRoot: root,
    missing,
    ...lossPositionsIn(job, manifest),
    ...(cut.questions && { questions: cut.questions }),
    labelForm,
    clipSeconds: options.stored?.clipSeconds ?? (await measuredSeconds(job, sampling)),
    ...(remote && { remote }),
    stages,
    plan: planJob({
      job,
      digest,
      model,
      stages,
      manifest,
      missing,
      reading,
      previousTask,
      prompts: cut.prompts,
      warnings,
    }),
    ...(tokenizer && { tokenizer }),
    ...(transformersConfig && { transformersConfig }),
    ...(torchModules && !source.isInflated && { torchModules }),
    ...(learned && { replaced: new Set(learned.weights.keys()) }),
  };
}

function inspectSamples(
  job: ResolvedJob,
  { manifest, root, remote }: IndexedDataset,
  { cacheDirectory, keepsDigests, stored }: PrepareOptions,
): Promise<string[]> {
  // A run's samples were inspected when it started. A new coordinator must take over without reading the bucket.
  if (stored && remote) return Promise.resolve([]);
  const { preprocessing } = job.model;
  const modality = modalityOf(job.task);
  const crop = centerCropOf(job);
  const inspector: Pick<typeof modality, 'warnings'> = {
    warnings: async (set, samples) => [
      ...(await modality.warnings(set, samples, preprocessing)),
      ...(crop && set === 'train' ? await cropWarnings(crop, modality, samples) : []),
    ],
  };
  const inspectionKey = {
    cacheDirectory,
    keepsDigests,
    data: manifest.digest,
    settings: { task: job.task, preprocessing, crop },
  };
  return inspectUnlessPassed(inspectionKey, () => sampleWarnings(inspector, { sets: manifest.sets, root, remote }));
}

function lossPositionsIn({ task }: ResolvedJob, manifest: DataManifest): Pick<PreparedJob, 'lossPositionsMax'> {
  const learned = lossMaskStats(task, manifest);
  return learned ? { lossPositionsMax: learned.lossPositionsMax } : {};
}

const field = 'spec.trainers.cache.shared';

/**
 * Resolves the shared feature cache: a folder, or a bucket prefix, which is listed once to check that it is accessible.
 * Throws JobInvalid, SourceNotFound or SettingInvalid.
 */
export async function sharedCacheLocation(
  { trainers }: ResolvedJob,
  { baseDir, s3 = {} }: { readonly baseDir: string; readonly s3?: S3Environment | undefined },
): Promise<Pick<PreparedJob, 'sharedFolder' | 'sharedBucket'>> {
  const { shared } = trainers.cache ?? {};
  if (shared === undefined) return {};
  if (!shared.startsWith('s3:')) return { sharedFolder: path.resolve(baseDir, shared.slice('file:'.length)) };
  const sharedBucket = bucketRoot(shared, field, s3);
  await listPage(sharedBucket, '', { field, isFlat: true });
  return { sharedFolder: sharedBucket.shown, sharedBucket };
}
