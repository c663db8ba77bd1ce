// Builds the JobPlan, the description of a prepared job that the coordinator's core works from.

import { classCounts, classSizes } from '@thaw/common/data/class-counts.ts';
import type { Digest } from '@thaw/common/data/digest.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { evaluationPartCount } from '@thaw/common/data/evaluation-parts.ts';
import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { searchSamples } from '@thaw/common/data/search-samples.ts';
import { nominalSize } from '@thaw/common/data/size-factor.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { boundedText } from '@thaw/common/errors/thaw-error.ts';
import { chunkCount } from '@thaw/common/features/chunk-count.ts';
import { release } from '@thaw/common/system/version.ts';
import type { ChunkedData } from '@thaw/datasets/chunking/chunk-samples.ts';
import { windowCounts } from '@thaw/datasets/chunking/chunk-videos.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { jobSettingsDigest } from '@thaw/job/settings-digests.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { tunesThresholds } from '@thaw/tasks/tunes-thresholds.ts';
import type { TrainableModel } from './build-model.ts';
import { hasTypicalSpeed, macProfile } from './device-profile.ts';
import { jobTimes } from './job-work.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import type { PreviousClassifier } from './previous-task.ts';
import type { DatasetFacts } from './stored-dataset.ts';

export interface RunParts
  extends Pick<ChunkedData, 'data'>,
    Pick<DatasetFacts, 'prompts' | 'questions'>,
    Pick<PreparedJob, 'clipSeconds' | 'dataWarnings'> {
  readonly job: ResolvedJob;
  readonly jobDigest: Digest;
  readonly stages: readonly PreparedStage[];
  readonly model: TrainableModel;
  readonly previousTask: PreviousClassifier | null;
}

/** A job of this size does not wait for all its replicas, some of which may wait a long time for a node. */
const earlyStartSamplesMin = { videos: 1000, others: 20_000 };

export function planJob(parts: RunParts, warnings: readonly string[]): PreparedJob['plan'] {
  const { job, jobDigest, model, stages, previousTask, prompts } = parts;
  const { manifest, missing, reading } = parts.data;
  const { graph, source } = model;
  const { maxBadSamples, badSampleFloor } = job.data;
  const modality = modalityOf(job.task);
  const samples = sampleCounts(manifest);
  const windowing = modality.windows?.(job.model.preprocessing);
  const counts = { samples, ...(windowing && { windows: windowCounts(manifest, windowing) }) };
  const rows = sumOf(splitNames.map((split) => (counts.windows ?? samples)[split]));
  const { outputs, scale } = modelOutput(graph);
  return {
    name: job.name,
    release,
    jobDigest,
    facts: jobSettingsDigest(job, modality.rules),
    dataDigest: manifest.stampsDigest ? digestOfJson([manifest.digest, manifest.stampsDigest]) : manifest.digest,
    shards: job.data.shards,
    task: job.task,
    classes: outputs,
    ...(scale !== unscaled && { scale }),
    ...(modality.pace && { pace: modality.pace(job.model.preprocessing) }),
    replicas: job.trainers.replicas,
    // A trainer without a shard cannot train.
    trainersMin: Math.min(job.trainers.min, job.data.shards),
    trainersMax: job.trainers.max,
    ...(job.trainers.autoscaleMax !== undefined && { autoscaleMax: job.trainers.autoscaleMax }),
    ...(nominalSize(rows) >= earlyStartSamplesMin[modality.opensFiles ? 'videos' : 'others'] && { startsEarly: true }),
    chunks: chunkCount(rows, blockSizeOf(graph)),
    ...headSearchPlan(parts),
    stages: stages.map(({ plan }) => plan),
    ...counts,
    ...(hasTypicalSpeed(job) && {
      usualTimes: jobTimes({ job, graph, stages, plan: counts }, macProfile({ job, graph, weights: source.weights })),
    }),
    ...(manifest.classes.length > 0 && { classSizes: classSizes(classCounts(manifest)) }),
    parts: partCounts(samples, blockSizeOf(graph), job),
    ...(previousTask && { retention: previousTask.plan }),
    ...(prompts && { prompts }),
    maxBadSamples,
    ...(badSampleFloor !== undefined && { badSampleFloor }),
    ...(missing.length > 0 && { missingSamples: missing.length }),
    reading,
    weights: job.output.weights,
    snapshotSeconds: job.snapshot.everySeconds,
    transferPartBytes,
    ...(tunesThresholds(objectiveOf(job.task), samples.validation) && { calibrate: 'thresholds' }),
    ...(job.output.calibrate !== 'none' && { calibrate: job.output.calibrate }),
    ...(warnings.length > 0 && { warnings: warnings.map(boundedText) }),
  };
}

function headSearchPlan({ job, data: { manifest }, model }: RunParts): Pick<JobPlan, 'headSearch'> {
  if (!job.model.search) return {};
  const samples = searchSamples(manifest).length;
  return { headSearch: { ...job.model.search, samples, chunks: chunkCount(samples, blockSizeOf(model.graph)) } };
}

/** Size of one part of a state transfer, which bounds the memory that it needs. */
export const transferPartBytes = 4 * 1024 * 1024;

/** Counts the parts, the units of work for trainers, into which each split's evaluation is divided. */
function partCounts(
  { validation, test, retention }: JobPlan['samples'],
  blockSize: number,
  job: ResolvedJob,
): JobPlan['parts'] {
  return {
    validation: evaluationPartCount(validation, blockSize, job),
    test: evaluationPartCount(test, blockSize, job),
    ...(retention !== undefined && { retention: evaluationPartCount(retention, blockSize) }),
  };
}

export function sampleCounts({ sets }: DataManifest): PreparedJob['plan']['samples'] {
  const { train, validation, test, retention } = sets;
  return {
    train: train.ids.length,
    validation: validation.ids.length,
    test: test.ids.length,
    ...(retention && { retention: retention.ids.length }),
  };
}
