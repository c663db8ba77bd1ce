// What `thaw plan` and the API report about a job before it runs.

import type { ClassCounts } from '@thaw/common/data/class-counts.ts';
import type { PerSplit } from '@thaw/common/data/manifest.ts';
import type { HeadSearchPlan, WindowCounts } from '@thaw/job/job-plan.ts';
import type { ResolvedStage, SampleLimit } from '@thaw/schedule/resolved-stage.ts';
import type { Topology } from '@thaw/schedule/step-time.ts';
import type { ThroughputUnit } from '@thaw/tasks/modalities/modality.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import type { ClipCost } from './clip-costs.ts';
import type { CopySizes } from './copy-stages.ts';
import type { GpuBatches } from './gpu-batches.ts';
import type { GpuFeeding } from './gpu-feeding.ts';
import type { TrainerNeeds } from './trainer-needs.ts';
import type { TrainingMethod } from './training-methods.ts';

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
