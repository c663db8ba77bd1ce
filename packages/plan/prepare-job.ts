// Prepares a job file for training: the resolved job, the model with its initialized head, the data manifest and the
// stage sizes. It starts no processes and writes no outputs, so `thaw plan` and `thaw validate` use it too. All user
// errors are detected here and reported with their location in the file.

import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { trainersHaveTensorflow } from '@thaw/common/environment/tensorflow-library.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { type ChunkedData, chunkSamples } from '@thaw/datasets/chunking/chunk-samples.ts';
import type { ChunkingCallback } from '@thaw/datasets/chunking/chunking-progress.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { eosTokenFor } from '@thaw/datasets/eos-token.ts';
import { type IndexedDataset, indexDataset } from '@thaw/datasets/index-dataset.ts';
import type { IndexOptions } from '@thaw/datasets/locate-source.ts';
import { inspectUnlessPassed, sampleWarnings } from '@thaw/datasets/sample-warnings.ts';
import { defaultAdaptedLayers } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { microBatchMaxOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import { inheritedModel, withArchitecture } from '@thaw/job/inherited-model.ts';
import { jobDigest } from '@thaw/job/job-digest.ts';
import type { JobFacts } from '@thaw/job/job-facts.ts';
import { trainSizeOf } from '@thaw/job/job-facts.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { type Overrides, resolveJob } from '@thaw/job/resolve.ts';
import type { ResolvedJob, ResolvedModel } from '@thaw/job/resolved-job.ts';
import { denseRules } from '@thaw/job/rules/dense-rules.ts';
import { gridRules } from '@thaw/job/rules/input-rules.ts';
import { loraJobRules } from '@thaw/job/rules/lora-preset.ts';
import type { RuleEffect } from '@thaw/job/rules/rule.ts';
import { applyRules } from '@thaw/job/rules/rule.ts';
import { type Recipe, withVideoRecipe } from '@thaw/job/rules/video-recipe.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { defaultFormats } from '@thaw/models/require-formats.ts';
import { pretrainedOutputs } from '@thaw/models/sources/pretrained-head.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { buildTrainableModel, type TrainableModel } from './build-model.ts';
import { gpuBlocks } from './call-size.ts';
import {
  hasFrameFolders,
  measuredVideo,
  requireFrameRates,
  type SamplingOptions,
  samplingWarnings,
  type TypicalVideo,
  typicalVideo,
} from './clip-sampling.ts';
import { centerCropOf, cropWarnings } from './crop-warnings.ts';
import { locateDataField, locateRetentionField, withJobLocation } from './error-locations.ts';
import { isTransformer } from './learning-rate-warnings.ts';
import { openPretrained, type Pretrained } from './open-pretrained.ts';
import { sampleCounts } from './plan-job.ts';
import { planRun } from './plan-run.ts';
import { prepareStages } from './prepare-stages.ts';
import type { PreparedJob } from './prepared-job.ts';
import { openPreviousTask, type PreviousTask, withPreviousTask } from './previous-task.ts';
import { seenBy, withEarlierRecord } from './seen-samples.ts';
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
  /** Credentials and endpoint for buckets. */
  readonly s3?: S3Environment | undefined;
  /** Endpoint and token for hf: sources. */
  readonly hub?: HubEnvironment | undefined;
  /** The model of a resumed run: the same source is opened at the same commit. */
  readonly begunWith?: { readonly source: string; readonly commit: string } | undefined;
  /** The architecture of a recurring job's served model, which replaces the one that the rules would choose. */
  readonly architecture?: ResolvedModel | undefined;
  /** Used instead of the job's source. */
  readonly stored?: StoredDataset | undefined;
  /** The job's dataset, if the caller has indexed it already. */
  readonly indexed?: IndexedDataset | undefined;
  readonly fetching?: IndexOptions['fetching'];
  readonly onListed?: IndexOptions['onListed'];
  /** Progress callback for tokenizing or windowing the samples, if that takes long. */
  readonly cutting?: ChunkingCallback;
  readonly overrides?: Overrides;
  /** Whether `engine: auto` may select TensorFlow. Default: whether this checkout or container image has it. */
  readonly hasTensorflow?: boolean;
}

/** Prepares the job. Throws a ThawError that names the field, its value and the expected value. */
export async function prepareJob(options: PrepareOptions): Promise<PreparedJob> {
  const file = parseJobFile(options.jobText, options.fileName, options.set);
  const parsed = options.architecture ? withArchitecture(file, options.architecture) : file;
  return withJobLocation(parsed, () => prepareParsed(parsed, options));
}

async function prepareParsed(parsed: ParsedJob, options: PrepareOptions): Promise<PreparedJob> {
  const { baseDir, cacheDirectory, keepsDigests, s3, fetching, onListed, overrides = {}, architecture } = options;
  const { hub, begunWith, stored, cutting, hasTensorflow = trainersHaveTensorflow() } = options;
  const sourceOptions = { baseDirectory: baseDir, cacheDirectory, keepsDigests, fetching, onListed, s3 };
  const seen = await withJobLocation(parsed, () => seenBy([parsed.job.spec.model], baseDir), locateDataField);
  const index = async (endMark?: string) =>
    options.indexed ??
    withJobLocation(
      parsed,
      () => indexDataset({ ...dataSpecOf(parsed.job.spec), endMark, seen }, sourceOptions),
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
  let [dataset, typical]: [IndexedDataset | undefined, Promise<TypicalVideo>?] = [earlyDataset ?? stored?.data];
  const videos = async (): Promise<IndexedDataset> => (dataset ??= await index());
  const measure = async () => (stored ? { seconds: stored.clipSeconds } : typicalVideo(await videos()));
  const countTrainSamples = async () => sampleCounts((await videos()).manifest).train;
  const areFrames = async () => hasFrameFolders(await videos());
  const sampling: SamplingOptions = { trace, typical: () => (typical ??= measure()), areFrames };
  const pinned = architecture && {
    settings: architecture.preprocessing,
    poolsMean: architecture.cut.endsWith('mean_tokens'),
  };
  const pretrained = await openPretrained(
    { parsed, spec },
    { ...sourceOptions, hub, begunWith, trace, sampling, countTrainSamples, pinned, arePairs: earlyDataset?.arePairs },
  );
  dataset ??= await index(await eosTokenFor(spec.task, pretrained.source.tokenizer));
  const data = dataset;
  const { source, samples } = pretrained;
  const chunking = { modality: modalityOf(spec.task), spec, source, cacheDirectory, cutting };
  const cut = stored
    ? storedChunks(stored, samples)
    : await withJobLocation(parsed, () => chunkSamples({ data, samples }, chunking), locateDataField);
  const completed = withRecipe(parsed, pretrained, { ...factsOf(spec, pretrained, cut), hasTensorflow, trace });
  const resolved = resolveJob(completed.parsed, completed.facts, overrides);
  const inherited = architecture ? { ...resolved, model: inheritedModel(resolved.model, architecture) } : resolved;
  const { job, ...earlier } = withEarlierRecord(inherited, seen);
  if (!stored) requireFrameRates(job, data);
  const model = await buildTrainableModel(
    { parsed, job, pretrained },
    { classes: cut.data.manifest.classes, baseDirectory: baseDir },
  );
  const previousTask = await withJobLocation(
    parsed,
    () => openPreviousTask(job, model.original, sourceOptions),
    locateRetentionField,
  );
  return { ...(await assemble(parsed, { job, model, cut, previousTask, sampling, trace }, options)), ...earlier };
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
  const { augment, search, ...spec } = withVideoRecipe(recipe, known);
  return {
    parsed: { ...parsed, job: { ...parsed.job, spec: applyRules(loraJobRules, spec, known) } },
    facts: { ...facts, samples: { ...facts.samples, augment }, search },
  };
}

/** Collects the defaults that come from the model and the dataset. */
function factsOf(
  { model, task }: JobSpec,
  { source, trunk, isShortened }: Pretrained,
  { data: { manifest, format }, samples }: ChunkedData,
): Omit<JobFacts, 'hasTensorflow'> {
  return {
    labels: { names: manifest.classes, values: manifest.sets.train.labels, skeleton: manifest.skeleton },
    defaultCut: source.defaultCut,
    hasOwnCut: model.cut !== undefined && !isShortened,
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
  { job: resolved, model: built, cut, previousTask, sampling, trace }: Parts,
  options: PrepareOptions,
): Promise<PreparedJob> {
  const data = previousTask && !options.stored ? withPreviousTask(cut.data, previousTask) : cut.data;
  const { manifest } = data;
  const facts = { spec: parsed.job.spec, trace, job: resolved, manifest };
  const model = { ...built, graph: applyRules([gpuBlocks], built.graph, facts) };
  const { graph, source } = model;
  const video = await measuredVideo(resolved, sampling);
  const { job, stages } = await prepareStages(parsed, {
    job: resolved,
    graph,
    manifest,
    weights: model.weights,
    videoPixels: video.pixels,
    trace,
  });
  const dataWarnings = [
    ...cut.samples.warnings,
    ...data.warnings,
    ...(options.stored ? [] : await inspectSamples(job, data, options)),
    ...(await samplingWarnings(job, source, sampling)),
  ];
  const parts = {
    ...cut,
    job,
    jobDigest: jobDigest(job, { model: source.digest, data: manifest.digest }),
    stages,
    model,
    previousTask: previousTask && { ...previousTask, graph: withAdaptersOf(graph, previousTask.graph) },
    data,
    clipSeconds: video.seconds,
    dataWarnings,
  };
  return { ...(await planRun(parsed, parts, options)), trace };
}

function withAdaptersOf({ adapters }: Graph, graph: Graph): Graph {
  return adapters ? withAdapters(graph, adapters) : graph;
}

function inspectSamples(
  job: ResolvedJob,
  { manifest, root, remote }: IndexedDataset,
  { cacheDirectory, keepsDigests }: PrepareOptions,
): Promise<string[]> {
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
