// Completes a resolved job, its model and its dataset to a PreparedJob. It applies no default rule and reads no dataset, so
// a stopped run gets the same plan from what it has stored.

import path from 'node:path';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { listPage } from '@thaw/fetching/list-objects.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { lossMaskStats } from '@thaw/job/loss-mask-stats.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { baseShards } from '@thaw/job/schema/data.ts';
import { withJobLocation } from './error-locations.ts';
import { jobWarnings } from './job-warnings.ts';
import { learningRateWarnings, localRateWarnings } from './learning-rate-warnings.ts';
import { planJob, type RunParts, sampleCounts } from './plan-job.ts';
import type { PreparedJob } from './prepared-job.ts';
import { preprocessingWarnings } from './preprocessing-pods.ts';
import { precisionWarnings, scheduleWarnings } from './schedule-warnings.ts';

interface Locations {
  readonly baseDir: string;
  readonly s3?: S3Environment | undefined;
}

export async function planRun(parsed: ParsedJob, parts: RunParts, locations: Locations): Promise<PreparedJob> {
  const { job, jobDigest, stages, model, previousTask, data, questions, clipSeconds, dataWarnings } = parts;
  const { graph, source, learned } = model;
  const { manifest, root, remote, missing, labelForm, trainedSamples } = data;
  const { pretrained, tokenizer, transformersConfig, torchModules } = source;
  const { spec } = parsed.job;
  const keepsWorse = parts.prompts && spec.train.schedule?.stages?.some(({ onWorse }) => onWorse === 'keep');
  const { lossPositionsMax } = lossMaskStats(job.task, manifest) ?? {};
  const hasGpuBatch = graph.blockSize !== undefined && (spec.data.shards ?? spec.train.microBatch) === undefined;
  return {
    job,
    jobDigest,
    ...(spec.preprocessing && { preprocessing: spec.preprocessing }),
    modelDigest: source.digest,
    ...(spec.train.schedule?.stages === undefined && { hasPreset: true }),
    ...((job.data.shards !== baseShards(spec.data) || hasGpuBatch) && { hasScaledBatch: true }),
    origin: source.origin,
    ...(pretrained && { pretrained }),
    graph,
    ...(previousTask && { previousGraph: previousTask.graph }),
    weights: new Map([...model.weights, ...(previousTask?.weights ?? [])]),
    manifest,
    dataRoot: root,
    ...(parts.data.texts && { texts: parts.data.texts }),
    ...(trainedSamples && { trainedSamples }),
    dataWarnings,
    missing,
    ...(lossPositionsMax !== undefined && { lossPositionsMax }),
    ...(questions && { questions }),
    labelForm,
    clipSeconds,
    ...(remote && { remote }),
    stages,
    plan: { ...planJob(parts, warningsOf(parsed, parts)), ...(keepsWorse && { keepsWorseModel: true }) },
    ...(tokenizer && { tokenizer }),
    ...(transformersConfig && { transformersConfig }),
    ...(torchModules && !source.isInflated && { torchModules }),
    ...(learned && { replaced: new Set(learned.weights.keys()) }),
    ...(await withJobLocation(parsed, () => sharedCacheLocation(job, locations))),
  };
}

function warningsOf(parsed: ParsedJob, { job, model, stages, data: { manifest }, dataWarnings }: RunParts): string[] {
  const { spec } = parsed.job;
  const { graph, source } = model;
  return [
    ...(source.warnings ?? []),
    ...dataWarnings,
    ...jobWarnings(parsed, job, { graph, trainSamples: sampleCounts(manifest).train, classes: manifest.classes }),
    ...scheduleWarnings(parsed, model, stages),
    ...precisionWarnings(parsed, stages),
    ...learningRateWarnings(spec, graph, stages),
    ...localRateWarnings(spec, job),
    ...preprocessingWarnings({ job, preprocessing: spec.preprocessing }),
    ...stages.flatMap((stage) => stage.warnings),
  ];
}

const field = 'spec.trainers.cache.shared';

/**
 * Resolves the shared feature cache: a folder, or a bucket prefix, which is listed once to check that it is accessible.
 * Throws JobInvalid, SourceNotFound or SettingInvalid.
 */
export async function sharedCacheLocation(
  { trainers }: ResolvedJob,
  { baseDir, s3 = {} }: Locations,
): Promise<Pick<PreparedJob, 'sharedFolder' | 'sharedBucket'>> {
  const { shared } = trainers.cache ?? {};
  if (shared === undefined) return {};
  if (!isBucketSource(shared)) return { sharedFolder: path.resolve(baseDir, shared.slice('file:'.length)) };
  const sharedBucket = bucketRoot(shared, field, s3);
  await listPage(sharedBucket, '', { field, isFlat: true });
  return { sharedFolder: sharedBucket.shown, sharedBucket };
}
