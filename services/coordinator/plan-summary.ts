// Estimates a prepared job's cost before it runs: each stage's tensors, traffic and steps, and each trainer's
// resources. Pure.

import { type ClassCounts, classCounts } from '@thaw/common/data/class-counts.ts';
import type { PerSplit } from '@thaw/common/data/manifest.ts';
import { standardName } from '@thaw/common/schema/aliases.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { isCachedEarlier, prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { rankedCount, withBlocksBySize } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { epochsOf, type HeadSearchPlan, type WindowCounts } from '@thaw/job/job-plan.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { type ClipCost, clipCosts } from '@thaw/plan/clip-costs.ts';
import { type CopySizes, copySizes } from '@thaw/plan/copy-stages.ts';
import { type GpuBatches, gpuBatches, type TargetGpu } from '@thaw/plan/gpu-batches.ts';
import { type GpuFeeding, gpuFeeding } from '@thaw/plan/gpu-feeding.ts';
import { gpuMemoryBytes } from '@thaw/plan/gpu-memory.ts';
import { nextBlocks } from '@thaw/plan/next-blocks.ts';
import { type PreparedJob, type PreparedStage, withoutCompilation } from '@thaw/plan/prepared-job.ts';
import { exchangeSize, networkBytesPerStep } from '@thaw/plan/stage-exchange.ts';
import { atLargestHead } from '@thaw/plan/stage-tensors.ts';
import { cachedSamples, stageBytes, type TrainerNeeds, trainerNeeds, viewsUsed } from '@thaw/plan/trainer-needs.ts';
import { type TrainingMethod, trainingMethods } from '@thaw/plan/training-methods.ts';
import {
  type ResolvedStage,
  regularStages,
  type SampleLimit,
  stageSamples,
  stageShards,
} from '@thaw/schedule/resolved-stage.ts';
import { defaultTopology, type Topology } from '@thaw/schedule/step-time.ts';
import type { ThroughputUnit } from '@thaw/tasks/modalities/modality.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import { maxJobSeconds } from './core/progress/remaining-time.ts';

export interface PlanSummary {
  readonly name: string;
  readonly jobDigest: string;
  readonly model: { readonly source: string; readonly origin: string; readonly parameters: number };
  readonly data: {
    readonly source: string;
    readonly classes: number;
    readonly classSamples: readonly ClassCounts[];
    readonly samples: PerSplit<number>;
    /** Sliding windows over long videos. Absent if the model processes whole samples. */
    readonly windows?: WindowCounts;
    /** The throughput unit and its amount per sample. Absent if throughput is counted in samples. */
    readonly pace?: ThroughputUnit;
    readonly shards: number;
    /** Number of augmented versions of each training sample. */
    readonly views: number;
    /** Number of distinct views. A sample that is only flipped has two. */
    readonly differentViews: number;
  };
  /** Cost of test-time augmentation. Absent if the test uses one view. */
  readonly testViews?: TestViews & {
    /** Total views of all samples, including the validation set if it is used for calibration. */
    readonly rows: number;
    /** Bytes of their features at the last stage's boundary. */
    readonly cacheBytes: number;
    /** Seconds for one trainer, included in the job's total. Null if the throughput is unknown. */
    readonly seconds: number | null;
  };
  /** The samples that measure forgetting on the previous task. Absent without retention. */
  readonly oldTask?: {
    readonly source: string;
    readonly samples: number;
    readonly classes: number;
    /** Maximum accuracy drop, or null if the previous task is only monitored. */
    readonly maxDrop: number | null;
    readonly onExceed: 'stop' | 'rollback';
  };
  readonly trainers: number;
  /** The network that traffic and exchange times assume. */
  readonly topology: Topology;
  /** Maximum duration of the job on typical CPUs. Null for GPUs and other engines, whose throughput is unknown. */
  readonly seconds: number | null;
  /** Cost per trainer of the current and larger clip sizes. Absent without clips or if the throughput is unknown. */
  readonly clips?: readonly ClipCost[];
  /**
   * Blocks that a later job is likely to train, as an entry for trainers.cache.alsoFor. Absent if that saves nothing.
   */
  readonly nextBlocks?: readonly string[];
  /** The depths and poolings that the run compares. All estimates are for the whole backbone. */
  readonly headSearch?: HeadSearchPlan;
  /** Resources per trainer. On a cluster these are the pod's requests. */
  readonly trainer: TrainerNeeds;
  /** Estimated peak GPU memory of a trainer over all stages; absent for a CPU job. */
  readonly gpuMemoryBytes?: number;
  /** Set if the job compiles its backbone, with the GPU memory that it needs if the compilation check fails. */
  readonly compilation?: { readonly fallbackGpuMemoryBytes: number };
  /** Estimated CPU cores that keep a GPU busy; absent for a CPU job. */
  readonly gpuFeeding?: GpuFeeding;
  /** The shards and micro-batch size that suit the job's GPUs; absent for a CPU job. */
  readonly gpuBatches?: GpuBatches;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
  readonly stages: readonly StageSummary[];
  /** Alternative choices of trainable layers. Empty if only the head is trained. */
  readonly ways: readonly TrainingMethod[];
}

export interface StageSummary {
  readonly name: string;
  /** Patterns of the trainable layers, as the job has them or as the preset expanded them. */
  readonly select: readonly string[];
  /** Paths of the trainable layers. If the stage trains ranked blocks, only the layers that are certain to train. */
  readonly trainableLayers: readonly string[];
  /** Number of trainable parameters. An upper bound if the stage trains ranked blocks. */
  readonly trainableParameters: number;
  /**
   * How many ranked blocks the stage trains and the fewest parameters that it can train; the blocks are ranked after
   * the stage `measuredAfter`. Absent if it trains no ranked blocks.
   */
  readonly ranked?: { readonly blocks: number; readonly parametersMin: number; readonly measuredAfter: string };
  readonly frozenParameters: number;
  readonly optimizer: string;
  readonly learningRate: number;
  readonly batchNorm: ResolvedStage['batchNorm'];
  /** Number of normalization layers whose running statistics the stage updates or re-estimates. */
  readonly statisticsLayers: number;
  /** Set if the stage reads only this many samples of each split. */
  readonly samples?: SampleLimit;
  /** Set if the stage runs only after a rollback of the one before it. */
  readonly isFallback?: true;
  /** Set if the stage has its own number of shards. */
  readonly shards?: number;
  readonly microBatch: number;
  readonly globalBatch: number;
  readonly stepsPerEpoch: number;
  readonly epochsMax: number;
  readonly stepsMax: number;
  /** Bytes of one gradient in float32, called S elsewhere. */
  readonly gradientBytes: number;
  /** Steps per all-reduce. */
  readonly localSteps: number;
  /** Bytes of one all-reduce's vector on the network. */
  readonly wireBytes: number;
  /** Mean bytes that all N nodes send per step: 2 (N - 1) vectors per all-reduce. The name is a released JSON key. */
  readonly brokerBytesPerStep: number;
  /** Layers whose outputs are computed once per sample and view. */
  readonly boundary: readonly string[];
  readonly boundaryBytesPerSample: number;
  /** Number of versions of each training sample that the stage uses. Each runs through the frozen layers once. */
  readonly viewsMet: number;
  /** The augmentations of a stage that decodes a new view of every sample in each epoch. */
  readonly freshViews?: readonly string[];
  /** Set if the stage reads compact copies of the clips, which all such stages share. */
  readonly copies?: CopySizes;
  /** Bytes of the feature cache on all trainers together: the training set in its views, and validation. */
  readonly cacheBytes: number;
  /** True if an earlier stage has stored these features already. */
  readonly storedBefore: boolean;
  /** Estimated peak memory per trainer with trainers.min trainers, when each hosts the most shards. */
  readonly trainerBytesAtMin: number;
  /** Estimated peak GPU memory of a trainer; absent for a CPU job. */
  readonly gpuMemoryBytes?: number;
}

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
