// Prepares a job file for training: the resolved job, the model with its initialized head, the data manifest and the
// stage sizes. It starts no processes and writes no outputs, so `thaw plan` and `thaw validate` use it too. All user
// errors are detected here and reported with their location in the file.

import { microBatchMaxOf } from '@thaw/common/data/block-size.ts';
import { learnedParts } from '@thaw/common/data/learned-parts.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { unpackRegions } from '@thaw/common/data/regions.ts';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { trainersHaveTensorflow } from '@thaw/common/environment/tensorflow-library.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { jobDigest } from '@thaw/common/job/job-digest.ts';
import { type ParsedJob, parseJobFile } from '@thaw/common/job/parse.ts';
import { type JobFacts, type Overrides, resolveJob } from '@thaw/common/job/resolve.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import { usualAdaptedLayers } from '@thaw/common/model/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/common/model/adapters/adapters.ts';
import { outputShapeOf } from '@thaw/common/model/grid.ts';
import { rankableBlocks } from '@thaw/common/model/stages/ranked.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import type { Cutting } from '@thaw/datasets/cutting/cut-progress.ts';
import { type CutData, cutSamples } from '@thaw/datasets/cutting/cut-samples.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { endMarkFor } from '@thaw/datasets/end-mark.ts';
import { type IndexedDataSet, indexDataSet } from '@thaw/datasets/index-data-set.ts';
import type { IndexOptions } from '@thaw/datasets/locate-source.ts';
import { sampleWarnings, unlessSound } from '@thaw/datasets/sample-warnings.ts';
import { withLearned } from '@thaw/models/adapted-network.ts';
import { usualFormats } from '@thaw/models/require-formats.ts';
import { buildNetwork, type TrainedNetwork } from './build-network.ts';
import { dataPlace, placed, retentionPlace } from './job-places.ts';
import { jobWarnings } from './job-warnings.ts';
import { type OldTask, openOldTask, withOldTask } from './old-task.ts';
import { openPretrained, type Pretrained } from './open-pretrained.ts';
import { planJob, sampleCounts } from './plan-job.ts';
import { prepareStages } from './prepare-stages.ts';
import type { PreparedJob } from './prepared-job.ts';
import { sharedPlace } from './shared-place.ts';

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
  /** False for a command that writes nothing. */
  readonly keepsDigests?: boolean;
  /** Credentials and endpoint for s3: sources. */
  readonly s3?: S3Environment | undefined;
  /** Endpoint and token for hf: sources. */
  readonly hub?: HubEnvironment | undefined;
  /** The model of a resumed run: the same source is opened at the same commit. */
  readonly begunWith?: { readonly source: string; readonly commit: string } | undefined;
  readonly fetching?: IndexOptions['fetching'];
  readonly dataRules?: IndexOptions['dataRules'];
  /** Progress callback for tokenizing or windowing the samples, if that takes long. */
  readonly cutting?: Cutting;
  readonly overrides?: Overrides;
  /** Whether `engine: auto` may select TensorFlow. Default: whether this checkout or container image has it. */
  readonly hasTensorflow?: boolean;
}

/** Prepares the job. Throws a ThawError that names the field, its value and the expected value. */
export async function prepareJob(options: PrepareOptions): Promise<PreparedJob> {
  const parsed = parseJobFile(options.jobText, options.fileName, options.set);
  return placed(parsed, () => prepareParsed(parsed, options));
}

async function prepareParsed(parsed: ParsedJob, options: PrepareOptions): Promise<PreparedJob> {
  const { baseDir, cacheDirectory, keepsDigests, dataRules, s3, fetching, overrides = {} } = options;
  const { hub, begunWith, cutting, hasTensorflow = trainersHaveTensorflow() } = options;
  const places = { baseDirectory: baseDir, cacheDirectory, keepsDigests, dataRules, fetching, s3 };
  const index = (endMark?: string) =>
    placed(parsed, () => indexDataSet({ ...dataSpecOf(parsed.job.spec), endMark }, places), dataPlace);
  // Some tasks need the dataset before the model. For dense prediction, image sizes determine the input size. For
  // labeled texts, the data shows whether samples are sentence pairs, which need token type IDs in some models.
  const { grid, labels } = objectiveOf(parsed.job.spec.task);
  const isFirst = grid || (modalityOf(parsed.job.spec.task).standsInLists && labels !== 'none');
  const first = isFirst ? await index() : null;
  const spec = first ? withGridInput(parsed.job.spec, first.manifest) : parsed.job.spec;
  const pretrained = await openPretrained({ parsed, spec }, { ...places, hub, begunWith, arePairs: first?.arePairs });
  const data = first ?? (await index(await endMarkFor(spec.task, pretrained.source.tokenizer)));
  requireOneSplit(spec, data);
  const cut = await placed(
    parsed,
    () =>
      cutSamples(
        { data, samples: pretrained.samples },
        { modality: modalityOf(spec.task), spec, source: pretrained.source, cacheDirectory, dataRules, cutting },
      ),
    dataPlace,
  );
  const job = resolveJob(parsed, { ...factsOf(spec, pretrained, cut), hasTensorflow }, overrides);
  const network = await buildNetwork(
    { parsed, job, pretrained },
    { classes: cut.data.manifest.classes, baseDirectory: baseDir },
  );
  const asItWas = network.learned ? withLearned(pretrained.source, network.learned) : pretrained.source;
  const oldTask = await placed(parsed, () => openOldTask(job, asItWas, places), retentionPlace);
  const prepared = await assemble(parsed, { job, network, cut, oldTask }, options);
  return { ...prepared, ...(await placed(parsed, () => sharedPlace(job, options))) };
}

/** Rejects split fractions if a column assigns the splits, because the fractions would be ignored. */
function requireOneSplit({ data: { split } }: JobSpec, { dividedBy }: IndexedDataSet): void {
  if (dividedBy !== 'column' || split.train === undefined) return;
  throw new ThawError(
    'JobInvalid',
    'spec.data.split: found fractions, but the CSV has a column "split" that assigns the splits; remove one of the two',
  );
}

/** Derives unset input settings from the sizes of the training images. */
function withGridInput(spec: JobSpec, { sets }: DataManifest): JobSpec {
  const modality = modalityOf(spec.task);
  if (!modality.gridInput) return spec;
  const sizes = Array.from(sets.train.regions ?? [], unpackRegions);
  const input = { ...modality.gridInput(spec.model.input ?? {}, sizes) };
  return { ...spec, model: { ...spec.model, input } };
}

/** Collects the defaults that come from the model and the dataset. */
function factsOf(
  { model }: JobSpec,
  { source, trunk }: Pretrained,
  { data: { manifest, format }, samples }: CutData,
): Omit<JobFacts, 'hasTensorflow'> {
  return {
    labels: { names: manifest.classes, values: manifest.sets.train.labels, skeleton: manifest.skeleton },
    defaultCut: source.defaultCut,
    features: outputShapeOf(trunk),
    usualFeatures: source.usualFeatures,
    usualHead: source.usualHead,
    usualRate: source.usualRate,
    formats: usualFormats(trunk, model.head),
    adaptedLayers: usualAdaptedLayers(trunk),
    dropout: source.dropout,
    blocks: rankableBlocks(trunk).length,
    microBatchMax: microBatchMaxOf(trunk),
    format,
    samples,
  };
}

interface Parts {
  readonly job: ResolvedJob;
  readonly network: TrainedNetwork;
  readonly cut: CutData;
  readonly oldTask: OldTask | null;
}

async function assemble(
  parsed: ParsedJob,
  { job, network, cut, oldTask }: Parts,
  { cacheDirectory, keepsDigests }: PrepareOptions,
): Promise<PreparedJob> {
  const { graph, source, learned } = network;
  const data = oldTask ? withOldTask(cut.data, oldTask) : cut.data;
  const { manifest, root, remote, missing, labelForm } = data;
  const digest = jobDigest(job, { model: source.digest, data: manifest.digest });
  const stages = await prepareStages(parsed, { job, graph, manifest });
  const { preprocessing } = job.model;
  const modality = modalityOf(job.task);
  const looking: Pick<typeof modality, 'warnings'> = {
    warnings: (set, samples) => modality.warnings(set, samples, preprocessing),
  };
  const seen = { cacheDirectory, keepsDigests, data: manifest.digest, settings: { task: job.task, preprocessing } };
  const warnings = [
    ...(source.warnings ?? []),
    ...cut.samples.warnings,
    ...data.warnings,
    ...(await unlessSound(seen, () => sampleWarnings(looking, { sets: manifest.sets, root, remote }))),
    ...jobWarnings(parsed, job, { graph, trainSamples: sampleCounts(manifest).train }),
    ...stages.flatMap((stage) => stage.warnings),
  ];
  const { pretrained, tokenizer, transformersConfig, torchModules } = source;
  return {
    job,
    jobDigest: digest,
    modelDigest: source.digest,
    origin: source.origin,
    ...(pretrained && { pretrained }),
    graph,
    ...(oldTask && { oldGraph: graph.adapters ? withAdapters(oldTask.graph, graph.adapters) : oldTask.graph }),
    weights: new Map([...network.weights, ...(oldTask?.weights ?? [])]),
    manifest,
    dataRoot: root,
    missing,
    ...askedIn(job, manifest),
    ...(cut.questions && { questions: cut.questions }),
    labelForm,
    ...(remote && { remote }),
    stages,
    plan: planJob({ job, digest, network, stages, manifest, missing, oldTask, prompts: cut.prompts, warnings }),
    ...(tokenizer && { tokenizer }),
    ...(transformersConfig && { transformersConfig }),
    ...(torchModules && !source.isInflated && { torchModules }),
    ...(learned && { replaced: new Set(learned.weights.keys()) }),
  };
}

function askedIn({ task }: ResolvedJob, manifest: DataManifest): Pick<PreparedJob, 'askedMax'> {
  const learned = learnedParts(task, manifest);
  return learned ? { askedMax: learned.askedMax } : {};
}
