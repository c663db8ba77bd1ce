// Prepares a stopped run from the resolved job, the graph and the manifest that it has stored. The default rules only
// resolve the edits of its job file, and the dataset readers only show whether the dataset has changed.

import { isDeepStrictEqual } from 'node:util';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { EditedRun, TrainedSoFar } from '@thaw/job/corrected-stages.ts';
import { changesBetween } from '@thaw/job/corrections.ts';
import { jobDigest } from '@thaw/job/job-digest.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { needsResolution, resumedJob, runChanged } from '@thaw/job/resumed-job.ts';
import type { TrainableModel } from '@thaw/plan/build-model.ts';
import { planRun } from '@thaw/plan/plan-run.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { prepareInOrder } from '@thaw/plan/prepare-stages.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { previousClassifier } from '@thaw/plan/previous-task.ts';
import { reopenModel, requireWeights, type StoredModel } from '@thaw/plan/reopen-model.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import type { SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { findManifest } from '../output/saved-dataset.ts';
import { lostPart, openSamples, type ResumeOptions, type RunSamples } from './stored-samples.ts';

/** What a run has stored. A part is null if it is lost, or if the run stopped before it stored that part. */
export interface StoredRun {
  readonly saved: SavedJob;
  readonly manifest: PreparedJob['manifest'] | null;
  readonly graph: Graph | null;
  readonly previousGraph: Graph | null;
}

export async function openStoredRun(out: string, saved: SavedJob): Promise<StoredRun> {
  const blobs = diskBlobStore(resultFiles(out).blobs);
  const readGraph = async (digest: string | undefined): Promise<Graph | null> => {
    const bytes = digest && (await blobs.read(digest as Digest).catch(ifOneOf(['BlobNotFound', 'BlobCorrupt'])));
    return bytes ? JSON.parse(new TextDecoder().decode(bytes)) : null;
  };
  return {
    saved,
    manifest: await findManifest(out, saved.dataDigest),
    graph: await readGraph(saved.graphDigest),
    previousGraph: await readGraph(saved.previousGraphDigest),
  };
}

/**
 * Throws OutputConflict if the job, its model or one of its samples has changed, and the errors of prepareJob() for an
 * invalid job file. Without `trained`, no stage is corrected.
 */
export async function prepareStored(
  given: ResumeOptions,
  run: StoredRun,
  trained?: TrainedSoFar,
): Promise<PreparedJob> {
  const { saved } = run;
  const { resolved, modelCommit: commit } = saved;
  const options: ResumeOptions = {
    ...given,
    // The wasm engine is always available, even if TensorFlow has been installed since.
    hasTensorflow: resolved.trainers.engine !== 'wasm',
    begunWith: commit === undefined ? undefined : { source: resolved.model.source, commit },
  };
  const parsed = parseJobFile(given.jobText, given.fileName, given.set);
  const edit: EditedRun = {
    ...(trained ?? { endedStages: resolved.stages.length }),
    stored: resolved,
    before: parseJobFile(saved.jobText, saved.fileName, saved.set).job.spec,
    now: parsed.job.spec,
  };
  const samples = await openSamples(options, run, edit);
  const { dataset, current, unavailable, lacksSamples } = samples;
  const { data, ...facts } = dataset;
  const fresh = needsResolution(edit) ? await resolveEdit(options, saved, samples) : null;
  const job = resumedJob(edit, parsed, fresh, options.overrides);
  const { graph, previousGraph } = graphsOf(run, current);
  const model = await openModel(parsed, { job, graph, classes: data.manifest.classes }, { options, saved, current });
  const isCorrected = changesBetween(resolved, job).length > 0;
  const parts = {
    ...facts,
    job,
    jobDigest: isCorrected ? jobDigest(job, { model: saved.modelDigest, data: saved.dataDigest }) : saved.jobDigest,
    stages: await prepareInOrder(parsed, { job, graph, manifest: data.manifest }),
    model,
    previousTask:
      previousGraph && job.retention ? previousClassifier(previousGraph, model.original, job.retention) : null,
    data,
    dataWarnings: data.warnings,
  };
  const prepared = await planRun(parsed, parts, options);
  const plan = {
    ...prepared.plan,
    ...(model.source.digest !== saved.modelDigest && ({ isModelUnverified: true } as const)),
    ...(lacksSamples && { lacksSamples }),
  };
  const { earlierPrints } = current ?? {};
  return { ...prepared, modelDigest: saved.modelDigest, plan, unavailable, ...(earlierPrints && { earlierPrints }) };
}

/** The errors with which a valid job file is rejected for another dataset or model than its own. */
const mismatchCodes: readonly ErrorCode[] = [
  'JobInvalid',
  'DataInvalid',
  'ModelInvalid',
  'HeadMismatch',
  'NotSupported',
];

function ifOneOf(codes: readonly ErrorCode[]) {
  return (thrown: unknown): null => {
    if (thrown instanceof ThawError && codes.includes(thrown.code)) return null;
    throw thrown;
  };
}

/** Returns the job that a new run of the file would have on the run's dataset. */
async function resolveEdit(
  options: ResumeOptions,
  saved: SavedJob,
  { dataset, current }: RunSamples,
): Promise<ResolvedJob> {
  if (current?.manifest.digest === saved.dataDigest) return current.job;
  const fresh = await prepareJob({ ...options, stored: dataset }).catch(ifOneOf(current ? mismatchCodes : []));
  if (fresh) return fresh.job;
  throw runChanged('the job has changed, and no longer suits the dataset that the run started with');
}

/** A lost graph is that of a new run, if such a run has the same model. */
function graphsOf({ saved, graph, previousGraph }: StoredRun, current: PreparedJob | null) {
  if (graph && (previousGraph || !saved.resolved.retention)) return { graph, previousGraph };
  const isSame = isDeepStrictEqual(JSON.parse(JSON.stringify(current?.job.model ?? null)), saved.resolved.model);
  if (current && isSame) return current;
  throw lostPart("model's graph", saved);
}

async function openModel(
  parsed: ParsedJob,
  stored: StoredModel,
  {
    options,
    saved,
    current,
  }: { readonly options: ResumeOptions; readonly saved: SavedJob } & Pick<RunSamples, 'current'>,
): Promise<TrainableModel> {
  const { baseDir: baseDirectory, cacheDirectory, keepsDigests, fetching, s3, hub, begunWith } = options;
  const sourceOptions = { baseDirectory, cacheDirectory, keepsDigests, fetching, s3, hub, begunWith };
  const isSuspect = current !== null && current.modelDigest !== saved.modelDigest;
  const model = await reopenModel(parsed, stored, sourceOptions)
    .then(requireWeights)
    .catch(ifOneOf(isSuspect ? mismatchCodes : []));
  const digest = model?.source.digest ?? current?.modelDigest;
  if (model && (digest === saved.modelDigest || saved.hasOtherModelReader)) return model;
  throw runChanged(`the model ${stored.job.model.source} has changed: found ${digest}; expected ${saved.modelDigest}`);
}
