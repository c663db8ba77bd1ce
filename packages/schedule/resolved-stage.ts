// A stage of the training schedule, with all defaults filled in.

export interface ResolvedStage {
  readonly name: string;
  /** Globs and last(n) as written; select.ts finds the tensors they match. */
  readonly select: readonly string[];
  readonly length:
    | { readonly kind: 'epochs'; readonly epochs: number }
    | { readonly kind: 'steps'; readonly steps: number };
  readonly advanceOn: AdvanceRule | null;
  readonly optimizer: Optimizer;
  readonly learningRate: number;
  /** Steps in which the learning rate rises linearly from 0. */
  readonly warmupSteps: number;
  readonly curve: LearningRateSchedule;
  /** Factor on the learning rate for each block further from the output; 1 = off. */
  readonly layerDecay: number;
  /** How batch normalization statistics are updated in this stage; see model/stages/batch-statistics.ts. */
  readonly batchNorm: 'frozen' | 'adapt' | 'train';
  readonly optimizerState: 'keep' | 'reset';
  readonly onEnter: 'continue' | 'restoreBest';
  /** Set where the stage is undone if its best epoch is worse than that of the stage before; with `rollbackTies`, also if it is equal. */
  readonly onWorse?: 'rollback' | 'rollbackTies';
  /** The validation metric that selects the best epoch of a stage without `advanceOn`. */
  readonly selectsBy?: string;
  /** Set if `onWorse` compares the stage with its own initial model, which is validated on the stage's input (ADR 40). */
  readonly validatesStart?: true;
  /** Set if the stage starts again at a lower learning rate when its training loss rises in the first epoch (ADR 49). */
  readonly mayRestart?: true;
  /** Set if each epoch is divided into intervals, between which at most this many fixed samples are validated (ADR 48). */
  readonly subsetValidation?: { readonly intervals: number; readonly samples: number };
  /** Set if the stage trains and validates on a part of the data (ADR 50). */
  readonly sampleLimit?: SampleLimit;
  /** Set for a last stage that runs only if the stage before it is rolled back (ADR 50). */
  readonly isFallback?: true;
  /** Strength α of L2-SP, α/2·‖w−w₀‖² with w₀ the pretrained value; 0 = off. */
  readonly l2sp: number;
  readonly microBatch: number;
  /** Set if the stage divides the training set into its own number of shards, at most `data.shards` (ADR 52). */
  readonly shards?: number;
  /** Decay of the moving average of the weights; null = none. */
  readonly emaDecay: number | null;
  /** Optimizer steps that each shard takes between two all-reduces. Absent if gradients are averaged in every step. */
  readonly localSteps?: number;
  /** Set if a trainer adds up its shards at a fixed scale, in constant memory (ADR 53). It excludes `localSteps`. */
  readonly accumulatesGradients?: true;
  /**
   * Overrides the job's `data.views` in this stage. `plain` has no augmentation. `fresh` draws a new view
   * in every epoch, and caches none.
   */
  readonly views?: 'plain' | 'fresh';
  /** Set if the stage trains and validates on compact copies of the clips (ADR 45). */
  readonly readsCopies?: true;
  /** Set if the stage decodes the original videos in every epoch, because they are as cheap as copies (ADR 45). */
  readonly readsOriginals?: true;
  /** Set if the stage runs without the job's adapters, which are still zero. Its features then serve other jobs too. */
  readonly skipsAdapters?: true;
  /** Factor on the learning rate of the head. Absent for 1. */
  readonly headRateFactor?: number;
  /** The gradient's maximum norm, unless the job sets `train.gradientClip`. */
  readonly clipNorm?: number;
  /** Absent if the cache boundary is just before the first trained layer, in float32. */
  readonly boundary?: StageBoundary;
  /** The layers whose outputs a GPU keeps as activation checkpoints. It recomputes the layers before the last of them. */
  readonly checkpoints?: readonly string[];
  /** Set if the step ignores `checkpoints` when it is compiled with fused attention. */
  readonly fitsFused?: true;
  /** Set if a CPU's step multiplies by prepared copies of the frozen matrices. bfloat16 needs instructions for it (ADR 58). */
  readonly frozenMatmuls?: 'float32' | 'bfloat16';
}

/** The maximum number of samples that a stage reads from each split. */
export interface SampleLimit {
  readonly train: number;
  readonly validation: number;
}

/** A cache boundary that several stages share (ADR 41). The frozen layers after it run in every step. */
export interface StageBoundary {
  /** A cut point, or the model's input. */
  readonly layer: string;
  /** Set if features are rounded to float16 there, whether or not they come from the cache. */
  readonly isHalf?: true;
}

/** Ends the stage once `metric` on the validation set has not improved by minDelta for `patience` epochs. */
export interface AdvanceRule {
  /** Name of the metric: loss, or one of the task's objective. */
  readonly metric: string;
  readonly mode: 'min' | 'max';
  readonly patience: number;
  readonly minDelta: number;
  /** The first epoch, counted from 1, that can remain the best. Default: 1. */
  readonly minEpochs?: number | undefined;
  /** Set if an improvement must also beat the best epoch of the last stage that was not rolled back. */
  readonly baseline?: 'previousStage' | undefined;
}

export type Optimizer =
  | { readonly kind: 'sgd' }
  | { readonly kind: 'momentum'; readonly momentum: number; readonly nesterov: boolean }
  | { readonly kind: 'adam'; readonly beta1: number; readonly beta2: number; readonly epsilon: number }
  | {
      readonly kind: 'adamw';
      readonly beta1: number;
      readonly beta2: number;
      readonly epsilon: number;
      readonly weightDecay: number;
    }
  | { readonly kind: 'rmsprop'; readonly rho: number; readonly epsilon: number; readonly momentum: number };

export type LearningRateSchedule = 'constant' | 'cosine' | 'linear' | 'oneCycle' | 'slantedTriangular';

/** Whether a stage is the video recipe's head. The job file's epochs and adaptive learning rate do not apply to it. */
export function isRecipeHead(stages: readonly ResolvedStage[], index: number): boolean {
  return stages[index + 1]?.mayRestart === true || stages[index]?.isFallback === true;
}

/** The stages that run if none is rolled back. They keep their indices. */
export function regularStages<Stage extends Pick<ResolvedStage, 'isFallback'>>(stages: readonly Stage[]): Stage[] {
  return stages.filter(({ isFallback }) => !isFallback);
}

/** The number of micro-batches in a step of a stage. `job` is the job's `data` or its plan. */
export function stageShards(job: { readonly shards: number }, { shards }: Pick<ResolvedStage, 'shards'> = {}): number {
  return shards ?? job.shards;
}

/** The sample counts of a job's splits, reduced to those that a stage reads. */
export function stageSamples<Counts extends SampleLimit>(
  counts: Counts,
  { sampleLimit }: Pick<ResolvedStage, 'sampleLimit'> = {},
): Counts {
  if (!sampleLimit) return counts;
  const [train, validation] = [
    Math.min(counts.train, sampleLimit.train),
    Math.min(counts.validation, sampleLimit.validation),
  ];
  return { ...counts, train, validation };
}

/** The global batch size of a stage. */
export function batchSizeOf(
  job: { readonly data: { readonly shards: number } },
  stage: Pick<ResolvedStage, 'microBatch' | 'shards'>,
): number {
  return stage.microBatch * stageShards(job.data, stage);
}
