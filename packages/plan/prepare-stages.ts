// Determines each stage's trainable tensors and maximum number of steps.

import { evaluationPartCount } from '@thaw/common/data/evaluation-parts.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { shardSize } from '@thaw/common/data/shards.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { prefixComputes } from '@thaw/graph/stages/feature-levels.ts';
import { rankedCount, requireRankable } from '@thaw/graph/stages/ranked.ts';
import { timeLine, windowsOfSample } from '@thaw/graph/windows.ts';
import type { RateCheckPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { RuleContext } from '@thaw/job/rules/rule.ts';
import { applyRules } from '@thaw/job/rules/rule.ts';
import { epochSettingsDigest, stageSettingsDigest } from '@thaw/job/settings-digests.ts';
import { type ResolvedStage, regularStages, stageSamples, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf, roundsPerEpoch } from '@thaw/schedule/rounds.ts';
import { stageStepsMax, stepsPerEpoch } from '@thaw/schedule/steps.ts';
import { checkStatistics } from './check-statistics.ts';
import { locateStageField, withJobLocation } from './error-locations.ts';
import type { SizedJob } from './gpu-memory.ts';
import { requireGpuTensors } from './gpu-tensors.ts';
import { labelEntropy } from './label-entropy.ts';
import { requireCutmixGrid } from './mixing.ts';
import { sampleCounts } from './plan-job.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { compiled, plannedRules } from './rule-list.ts';
import { stageTensors } from './stage-tensors.ts';

interface StageInputs extends Pick<SizedJob, 'weights'>, Pick<RuleContext, 'trace'> {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly manifest: DataManifest;
  readonly videoPixels?: number | undefined;
}

/**
 * Prepares the stages, and completes the job with their settings that depend on the whole model. Throws JobInvalid with the
 * location of the first invalid stage.
 */
export async function prepareStages(
  parsed: ParsedJob,
  inputs: StageInputs,
): Promise<Pick<PreparedJob, 'job' | 'stages'>> {
  let { job } = inputs;
  let stages = await prepareInOrder(parsed, inputs);
  for (const rule of plannedRules) {
    const before = job;
    job = applyRules([rule], job, { ...inputs, spec: parsed.job.spec, stages });
    if (job.stages !== before.stages) stages = await prepareInOrder(parsed, { ...inputs, job });
  }
  // The rules size a stage for the uncompiled step, to which a job can fall back.
  return { job: parsed.job.spec.trainers.compile ? compiled(job) : job, stages };
}

/** Prepares the stages as they are. */
export async function prepareInOrder(
  parsed: ParsedJob,
  { job, graph, manifest }: Pick<StageInputs, 'job' | 'graph' | 'manifest'>,
): Promise<PreparedStage[]> {
  const stages: PreparedStage[] = [];
  for (const index of job.stages.keys()) {
    stages.push(
      await withJobLocation(parsed, () => prepareStage(graph, job, { index, manifest }), locateStageField(index)),
    );
  }
  requireCutmixGrid(job, graph, stages);
  return stages;
}

interface StageOptions {
  readonly index: number;
  readonly manifest: DataManifest;
}

function prepareStage(graph: Graph, job: ResolvedJob, options: StageOptions): PreparedStage {
  const stage = job.stages[options.index] as ResolvedStage;
  requireRankable(graph, stage.select);
  const { trainable, layers, statistics, partition } = stageTensors(graph, stage);
  const warnings = checkStatistics({
    stage,
    statistics,
    tensors: trainable.length,
    shards: stageShards(job.data, stage),
    trainSamples: stageSamples(sampleCounts(options.manifest), stage).train,
    views: job.data.views,
  });
  requireFrozenWindows(graph, stage, partition);
  if (job.trainers.gpus > 0) requireGpuTensors(job.task, graph, { stage, partition, trainable });
  const plan = withSubset(stagePlan(job, stage, { ...options, graph }), stage, { job, graph, ...options });
  const streaming = stage.readsCopies && !prefixComputes(partition) && ({ streamsCopies: true } as const);
  return { stage, plan: { ...plan, ...streaming }, trainable, layers, statistics, partition, warnings };
}

/** Rejects training a windowed backbone, because every step would have to run it on all windows of a sample. */
function requireFrozenWindows(graph: Graph, { name, batchNorm }: ResolvedStage, { suffix }: Partition): void {
  if (windowsOfSample(graph) === 1) return;
  const trained = suffix.find((path) => path.startsWith('backbone/') && path !== `backbone/${timeLine}`);
  if (trained === undefined && batchNorm === 'frozen') return;
  const found =
    trained === undefined ? `batchNorm: ${batchNorm}` : `${trained}, a backbone layer that runs on every window`;
  const remedy = 'fine-tune the backbone with videoClassification first, and use that output folder as model.source';
  throw new ThawError('JobInvalid', `stage "${name}" trains ${found}; only the head can be trained: ${remedy}`);
}

function withSubset(
  plan: StagePlan,
  { subsetValidation }: ResolvedStage,
  { job, graph, manifest }: Pick<StageInputs, 'job' | 'graph' | 'manifest'>,
): StagePlan {
  if (!subsetValidation) return plan;
  const localSteps = localStepsOf(plan);
  const rounds = Math.ceil(roundsPerEpoch(plan.stepsPerEpoch, localSteps) / subsetValidation.intervals);
  const samples = Math.min(subsetValidation.samples, manifest.sets.validation.ids.length);
  const parts = evaluationPartCount(samples, blockSizeOf(graph), job);
  return { ...plan, subset: { everySteps: rounds * localSteps, samples, parts } };
}

function stagePlan(
  job: ResolvedJob,
  stage: ResolvedStage,
  { index, manifest, graph }: StageOptions & Pick<StageInputs, 'graph'>,
): StagePlan {
  const { data, output, stages } = job;
  const { train, validation } = stageSamples(sampleCounts(manifest), stage);
  const validationParts = evaluationPartCount(validation, blockSizeOf(graph), job);
  const largestShard = shardSize(train, stageShards(data, stage), 0);
  const perEpoch = stepsPerEpoch([largestShard], stage.microBatch);
  const { name, advanceOn, optimizerState, onEnter, onWorse } = stage;
  const ranked = rankedCount(stage.select);
  const isLast = index === regularStages(stages).length - 1;
  // The last stage selects its best epoch by output.metric; earlier stages use their early stopping metric.
  const metric = isLast ? output.metric : (advanceOn?.metric ?? output.metric);
  const epochDigest = epochSettingsDigest(stage, metric);
  return {
    name,
    facts: stageSettingsDigest(stage, metric),
    ...(epochDigest !== null && { epochFacts: epochDigest }),
    stepsPerEpoch: perEpoch,
    steps: stageStepsMax(stage, perEpoch),
    ...(stage.localSteps && { localSteps: stage.localSteps }),
    ...(stage.accumulatesGradients && { accumulatesGradients: true }),
    ...(stage.shards && { shards: stage.shards }),
    advanceOn,
    metric,
    optimizerState,
    onEnter,
    ...(onWorse && { onWorse }),
    ...(stage.validatesStart && { validatesStart: true }),
    ...(stage.mayRestart && {
      rateCheck: { ...rateCheckPlan(stage, data.shards, perEpoch), ...labelEntropy(job.train, manifest) },
    }),
    ...(ranked !== null && { ranked }),
    ...(stage.sampleLimit && { sampleLimit: { train, validation, validationParts } }),
    ...(stage.isFallback && { isFallback: true }),
  };
}

/** The mean loss of fewer samples is too noisy to judge. */
const checkSamplesMin = 32;
const rateChecksMax = 12;

/**
 * The checks cover the first epoch, or four times the warmup if that is shorter. The initial loss is measured as early as
 * possible, before even a very high rate has changed the model.
 */
function rateCheckPlan(stage: ResolvedStage, shards: number, perEpoch: number): RateCheckPlan {
  const withinSteps = Math.min(perEpoch - 1, 4 * stage.warmupSteps);
  const inRounds = (steps: number): number => localStepsOf(stage) * Math.ceil(steps / localStepsOf(stage));
  const initialSteps = inRounds(checkSamplesMin / (shards * stage.microBatch));
  const everySteps = Math.max(initialSteps, inRounds(withinSteps / rateChecksMax));
  return { initialSteps, everySteps, withinSteps, learningRate: stage.learningRate };
}
