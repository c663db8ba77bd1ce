// Estimates a prepared job's cost before it runs: each stage's tensors, traffic and steps, and each trainer's
// resources. Pure.

import { classCounts } from '@thaw/common/data/class-counts.ts';
import { standardName } from '@thaw/common/schema/aliases.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { maxJobSeconds } from '@thaw/coordinator/core/progress/remaining-time.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { isCachedEarlier, prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { rankedCount, withBlocksBySize } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { clipCosts } from '@thaw/plan/clip-costs.ts';
import { copySizes } from '@thaw/plan/copy-stages.ts';
import { gpuBatches, type TargetGpu } from '@thaw/plan/gpu-batches.ts';
import { gpuFeeding } from '@thaw/plan/gpu-feeding.ts';
import { gpuMemoryBytes } from '@thaw/plan/gpu-memory.ts';
import { nextBlocks } from '@thaw/plan/next-blocks.ts';
import type { PlanSummary, StageSummary } from '@thaw/plan/plan-summary.ts';
import { type PreparedJob, type PreparedStage, withoutCompilation } from '@thaw/plan/prepared-job.ts';
import { exchangeSize, networkBytesPerStep } from '@thaw/plan/stage-exchange.ts';
import { atLargestHead } from '@thaw/plan/stage-tensors.ts';
import { cachedSamples, stageBytes, trainerNeeds, viewsUsed } from '@thaw/plan/trainer-needs.ts';
import { trainingMethods } from '@thaw/plan/training-methods.ts';
import { type ResolvedStage, regularStages, stageSamples, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { defaultTopology, type Topology } from '@thaw/schedule/step-time.ts';

const floatBytes = 4;

/** Summarizes the plan. `pace` is the measured speed relative to a typical CPU, and `gpu` the job's GPU, if known. */
export function planSummary(
  prepared: PreparedJob,
  pace?: number,
  gpu?: TargetGpu,
  topology = defaultTopology,
): PlanSummary {
  const { job, plan, origin, graph } = prepared;
  const seconds = maxJobSeconds(plan);
  const clips = clipCosts(prepared, pace);
  const next = nextBlocks(prepared);
  const stages = prepared.stages.map((stage) => stageSummary(prepared, stage, topology));
  return {
    name: plan.name,
    jobDigest: plan.jobDigest,
    model: { source: job.model.source, origin, parameters: parametersOf(graph.layers) },
    data: {
      source: job.data.source,
      classes: prepared.manifest.classes.length,
      classSamples: classCounts(prepared.manifest),
      samples: plan.samples,
      ...(plan.windows && { windows: plan.windows }),
      ...(plan.pace && { pace: plan.pace }),
      shards: plan.shards,
      views: job.data.views,
      differentViews: distinctViews(job),
    },
    ...testViews(prepared, regularStages(stages).at(-1), pace),
    ...previousTask(prepared),
    trainers: job.trainers.replicas,
    topology,
    seconds: seconds && seconds / (pace ?? 1),
    ...(clips.length > 0 && { clips }),
    ...(next && { nextBlocks: next }),
    ...(plan.headSearch && { headSearch: plan.headSearch }),
    trainer: trainerNeeds(prepared),
    ...(job.trainers.gpus > 0 && {
      gpuMemoryBytes: Math.max(...stages.map((stage) => stage.gpuMemoryBytes ?? 0)),
      ...(job.trainers.compile && { compilation: compilationSummary(withoutCompilation(prepared)) }),
      gpuFeeding: gpuFeeding(prepared),
      gpuBatches: gpuBatches(prepared, gpu),
    }),
    warnings: plan.warnings ?? [],
    stages,
    ways: trainingMethods(prepared, pace, topology),
  };
}

function testViews({ job, plan }: PreparedJob, last?: StageSummary, pace = 1): Pick<PlanSummary, 'testViews'> {
  if (!job.data.testViews) return {};
  const rows = totalTestViews(job, plan.samples);
  const cacheBytes = last?.cacheBytes ? rows * last.boundaryBytesPerSample : 0;
  const seconds = plan.usualTimes ? plan.usualTimes.testSeconds / pace : null;
  return { testViews: { ...job.data.testViews, rows, cacheBytes, seconds } };
}

function previousTask({ job, plan }: PreparedJob): Pick<PlanSummary, 'oldTask'> {
  if (!job.retention || !plan.retention) return {};
  const { source, maxDrop, onExceed } = job.retention;
  const samples = plan.samples.retention ?? 0;
  return { oldTask: { source, samples, classes: plan.retention.classes, maxDrop, onExceed } };
}

function stageSummary(prepared: PreparedJob, planned: PreparedStage, topology: Topology): StageSummary {
  const { job, graph } = prepared;
  const { stage, plan, trainable, layers, partition, statistics } = planned;
  const trainableParameters = trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const gradientBytes = trainableParameters * floatBytes;
  const size = exchangeSize(job, planned);
  const ranked = rankedSummary(prepared, stage);
  const views = viewsUsed(prepared, plan);
  const { train, validation } = stageSamples(prepared.plan.samples, stage);
  return {
    name: stage.name,
    select: stage.select,
    trainableLayers: ranked ? explicitLayers(graph, stage) : layers,
    trainableParameters,
    ...(ranked && { ranked }),
    frozenParameters: parametersOf(graph.layers) - trainableParameters,
    optimizer: stage.optimizer.kind,
    learningRate: stage.learningRate,
    batchNorm: stage.batchNorm,
    statisticsLayers: statistics.moved.entries.length + statistics.adapted.entries.length,
    ...(stage.sampleLimit && { samples: { train, validation } }),
    ...(stage.isFallback && { isFallback: true }),
    ...(stage.shards && { shards: stage.shards }),
    microBatch: stage.microBatch,
    globalBatch: Math.min(stage.microBatch * stageShards(job.data, stage), train),
    stepsPerEpoch: plan.stepsPerEpoch,
    epochsMax: epochsOf(plan),
    stepsMax: plan.steps,
    gradientBytes,
    localSteps: size.localSteps,
    wireBytes: size.wireBytes,
    brokerBytesPerStep: networkBytesPerStep(size, job.trainers.replicas, topology),
    boundary: partition.boundary,
    boundaryBytesPerSample: sampleBytesAt(graph, partition),
    viewsMet: stage.views === 'fresh' ? epochsOf(plan) : views,
    ...(stage.views === 'fresh' && { freshViews: job.data.augment.map(({ kind }) => standardName(kind)) }),
    ...(stage.readsCopies && { copies: copySizes(prepared) }),
    cacheBytes: prefixComputes(partition) ? cachedSamples(prepared, views, stage) * sampleBytesAt(graph, partition) : 0,
    storedBefore: isCachedEarlier(widestCuts(graph, job.stages), job.stages.indexOf(stage)),
    trainerBytesAtMin: stageBytes(...atLargestHead(prepared, planned)).memoryBytes,
    ...(job.trainers.gpus > 0 && { gpuMemoryBytes: gpuMemoryBytes(...atLargestHead(prepared, planned)) }),
  };
}

function compilationSummary(opByOp: PreparedJob): NonNullable<PlanSummary['compilation']> {
  return {
    fallbackGpuMemoryBytes: Math.max(...opByOp.stages.map((stage) => gpuMemoryBytes(...atLargestHead(opByOp, stage)))),
  };
}

function rankedSummary({ graph, job }: PreparedJob, stage: ResolvedStage): StageSummary['ranked'] {
  const blocks = rankedCount(stage.select);
  if (blocks === null) return undefined;
  const { tensors } = selectTrainable(graph, withBlocksBySize(stage, graph, 'smallest').select);
  const first = job.stages.findIndex(({ select }) => rankedCount(select) !== null);
  return {
    blocks,
    parametersMin: tensors.reduce((sum, { shape }) => sum + elementsOf(shape), 0),
    measuredAfter: job.stages[first - 1]?.name ?? '',
  };
}

function explicitLayers(graph: Graph, { select }: ResolvedStage): readonly string[] {
  const explicit = select.filter((pattern) => rankedCount([pattern]) === null);
  return explicit.length > 0 ? selectTrainable(graph, explicit).layers : [];
}
