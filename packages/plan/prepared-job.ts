// The in-memory form of a job that is ready to run, derived from its file, model and dataset.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import type { UnavailableSample } from '@thaw/datasets/remote/changed-object.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import type { StageStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import { frozenKernels } from '@thaw/graph/weights/fed-weights.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { RuleEffect } from '@thaw/job/rules/rule.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { OriginModule } from '@thaw/models/peft/peft-modules.ts';
import type { PretrainedFiles } from '@thaw/results/report.ts';
import type { GpuProfile } from '@thaw/schedule/cost-constants.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import type { HeldOutQuestion } from '@thaw/tasks/modalities/texts/held-out-questions.ts';

export interface PreparedJob {
  readonly job: ResolvedJob;
  /** The rules that have changed the job, in order. */
  readonly trace?: readonly RuleEffect[];
  readonly jobDigest: Digest;
  readonly modelDigest: Digest;
  /** Set if the stages come from a preset, so that `--set` cannot address one of them. */
  readonly hasPreset?: true;
  /** Set if the job has the default shards and batch size of a large dataset, or the default ones for a GPU. */
  readonly hasScaledBatch?: true;
  /** The job file's settings for preprocessing pods, which are no part of the resolved job. */
  readonly preprocessing?: JobSpec['preprocessing'];
  /** The CPU time to decode one sample, if `thaw plan` has measured it. */
  readonly decodeSeconds?: number | undefined;
  /** The same for a job with compact copies. */
  readonly copySeconds?: CopySeconds | undefined;
  /** The GPU whose speed `thaw plan` assumes. Default: the reference GPU. */
  readonly gpuProfile?: GpuProfile | undefined;
  /** Where the pretrained model comes from, in a sentence. */
  readonly origin: string;
  /** The files that were taken from a hub; absent for other models. */
  readonly pretrained?: PretrainedFiles;
  readonly graph: Graph;
  /** The tokenizer files of a text model. */
  readonly tokenizer?: TokenizerFiles;
  /** The source's config.json, for a transformers model. */
  readonly transformersConfig?: object;
  /** PyTorch module names of an image model's layers, unless the model was inflated to 3D. */
  readonly torchModules?: ReadonlyMap<string, OriginModule>;
  /** The source model with its original classifier; absent without retention. */
  readonly previousGraph?: Graph;
  /** Values of all weights: the source's, seeded ones of the head, and those of the old classifier if it is kept. */
  readonly weights: Weights;
  /** Names of weights that came with adapters of an earlier run, in place of the source's. */
  readonly replaced?: ReadonlySet<string>;
  readonly manifest: DataManifest;
  readonly dataRoot: string;
  readonly texts?: IndexedDataset['texts'];
  /** The record for the trained model. Absent in a resumed run, which has stored it. */
  readonly trainedSamples?: TrainedSamples;
  /** The blob of `job.data.earlierPrints`. A resumed run may lack it, and has stored it. */
  readonly earlierPrints?: Uint8Array;
  /** Maximum positions per sequence that need logits in training; absent if all do. */
  readonly lossPositionsMax?: number;
  /** Test prompts for checking exports; absent if the model is not generative. */
  readonly questions?: readonly HeldOutQuestion[];
  /** Name of the annotation writer for the dataset's own format; absent if there is none. */
  readonly labelForm?: string | undefined;
  /** Video clips only: the upper quartile of the durations of up to 16 training clips, in seconds. */
  readonly clipSeconds?: number | undefined;
  /** The plan's warnings that describe the samples. */
  readonly dataWarnings: readonly string[];
  /** IDs of listed samples whose files are missing. */
  readonly missing: readonly string[];
  /** Folder where trainers share features; absent if the job names none. */
  readonly sharedFolder?: string;
  /** The folder where trainers share features, if it is in a bucket. */
  readonly sharedBucket?: BucketRoot;
  /** In a resumed run, the samples whose objects were deleted or replaced since it started. */
  readonly unavailable?: UnavailableSample[] | undefined;
  /** Reads samples in a bucket or on a web server; absent if they are on this machine. */
  readonly remote?: RemoteFiles;
  readonly stages: readonly PreparedStage[];
  /**
   * For a recurring job, the trained tensors of the currently served model, encoded as a training state of this run's
   * model. Absent if there is no served model to compare with.
   */
  readonly servedState?: Uint8Array;
  /** The plan for the coordinator's core, without the artifacts, which get their digests when they are stored. */
  readonly plan: Omit<JobPlan, 'artifacts'>;
}

export interface PreparedStage {
  readonly stage: ResolvedStage;
  readonly plan: StagePlan;
  /**
   * Weights that the stage trains. If it trains ranked blocks, they are those of the largest blocks, and `partition` is
   * made for all blocks.
   */
  readonly trainable: readonly WeightSpec[];
  /** Paths of the layers that the stage trains. */
  readonly layers: readonly string[];
  /** The batch normalization statistics that the stage updates. */
  readonly statistics: StageStatistics;
  /** The split of the graph into the frozen prefix and the suffix. */
  readonly partition: Partition;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
}

/** The same job after a failed compilation check, when it needs more GPU memory. */
export function withoutCompilation(prepared: PreparedJob): PreparedJob {
  const { compile: _, ...trainers } = prepared.job.trainers;
  return { ...prepared, job: { ...prepared.job, trainers } };
}

/** CPU time per clip. */
export interface CopySeconds {
  /** Decoding the video and encoding its copy. */
  readonly making: number;
  /** Decoding one view from the copy. */
  readonly reading: number;
}

/** The large frozen matrices by which a stage's step multiplies. */
export function frozenSuffixKernels({ layers }: Graph, { partition, trainable }: PreparedStage): WeightSpec[] {
  const suffix = layers.filter(({ path }) => partition.suffix.includes(path));
  return frozenKernels(
    suffix,
    trainable.map(({ name }) => name),
  );
}
