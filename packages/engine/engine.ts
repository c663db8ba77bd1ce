// The interface between training and the tensor library. Callers see typed arrays, and on a GPU also device tensors;
// no tfjs tensor leaves an engine. Batch shapes are fixed: callers pad, and an engine never sees another batch size.

import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import type { LabelColumn } from '@thaw/common/labels/label.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import type { Loss, OutputSpec } from '@thaw/graph/output-spec.ts';
import type { StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { MatmulPrecision } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { StepMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import type { Accumulator, EvaluationRequest } from '@thaw/tasks/objectives/objective.ts';
import type { Device, DeviceTensor } from './device/device.ts';

export interface EngineOptions {
  readonly kind: EngineKind;
  readonly threads: number;
  /** Number of GPUs requested. The engine fails to open if one is requested and none is visible. */
  readonly gpus: number;
  /** Matmul precision. The default is TF32 on GPUs that support it, and float32 elsewhere. */
  readonly products?: MatmulPrecision | undefined;
  /** How a device runs the backbone. The default is `off`. */
  readonly compileMode?: CompileMode | undefined;
  /**
   * Whether each program runs only a few times. Large constants are then fed as inputs, which makes every run slower
   * but the first one much faster: TensorFlow copies a constant many times while it prepares a graph.
   */
  readonly isBrief?: boolean | undefined;
}

/**
 * The properties that determine an engine's exact results. Trainers work together only if these and the results of the
 * determinism check match.
 */
export interface EngineClass {
  readonly engine: EngineKind;
  readonly version: string;
  readonly device: string;
  /** Empty on a GPU, whose results do not depend on the CPU. */
  readonly cpuFeatures: string;
  readonly threads: number;
  /** The GPU, its driver and NVIDIA's libraries; empty without a GPU. */
  readonly gpu: string;
  /** Absent if the backbone runs op by op. */
  readonly compileMode?: CompileMode;
}

export interface Engine {
  readonly engineClass: EngineClass;
  /** Uploads a model's weights. `toInput` converts rows of sample bytes to the model's input. */
  loadModel(graph: Graph, weights: Weights, toInput: ToInput): EngineModel;
  memory(): { readonly tensors: number; readonly bytes: number };
}

export interface EngineModel {
  readonly graph: Graph;
  /** The device that holds the weights; null if the engine computes in host memory. */
  readonly device: Device | null;
  /** Whether XLA compiles the backbone. */
  readonly isCompiled: boolean;
  /**
   * Returns a model with another graph that shares these weights, including later updates. Pass `toInput` if its input
   * rows have a different length.
   */
  onGraph(graph: Graph, toInput?: ToInput): EngineModel;
  /**
   * Opens a program for one stage; `trainable` lists weight names. Dispose it before opening the next stage's.
   * Reopening it is free as long as its frozen weights are unchanged.
   */
  stageProgram(options: StageProgramOptions): StageProgram;
  /** Whether a combined pass gives each target features that are bitwise identical to those of its own program. */
  canPass(pass: PrefixPass): boolean;
  /**
   * Opens an additional program for part of the frozen prefix. It captures the current weights, so dispose it before
   * they change.
   */
  prefixProgram(options: PrefixProgramOptions): PrefixProgram;
  /**
   * Opens a program that measures batch statistics and trains nothing. It keeps the weights that it was opened with.
   */
  momentsProgram(options: MomentsProgramOptions): MomentsProgram;
  /**
   * Opens an autoregressive text generator with the current weights. Throws ModelInvalid if the model is not a language
   * model.
   */
  generator(options: GeneratorOptions): Generator;
  /** Reads the current values of any weights back from the engine. */
  readWeights(names: readonly string[]): Weights;
  /**
   * Copies values into the engine. Open programs see changed trainable values at once, but keep the frozen ones that
   * they were opened with.
   */
  writeWeights(weights: Weights): void;
  /** Like writeWeights(), but takes ownership of tensors that are already on the device. */
  adoptWeights(weights: ReadonlyMap<string, DeviceTensor>): void;
  /** Keeps the current values of weights. Nothing is copied, because the engine replaces tensors instead of changing them. */
  snapshotWeights(names: readonly string[]): WeightsSnapshot;
  dispose(): void;
}

export interface WeightsSnapshot {
  /** Makes these values the model's weights. */
  apply(): void;
  /** Downloads the values from a device, which no longer holds them for this snapshot. */
  moveToCpu(): void;
  dispose(): void;
}

export interface GeneratorOptions {
  /** Maximum sequence length in tokens. */
  readonly sequenceLength: number;
}

export interface Generator {
  /** Appends at least one token to the sequence, and returns the next-token logits. */
  read(tokens: readonly number[]): Float32Array;
  /** Starts a new sequence, reusing the KV cache of the first `common` tokens. */
  restart(common?: number): void;
  dispose(): void;
}

export interface StageProgramOptions
  extends Pick<ResolvedStage, 'boundary' | 'checkpoints' | 'fitsFused' | 'frozenMatmuls'> {
  readonly trainable: readonly string[];
  readonly seed: number;
  /** Samples in a block of the prefix, and in a batch of answers(). */
  readonly blockSize: number;
  /** Samples in a micro-batch of the suffix. */
  readonly microBatch: number;
  /** The task that defines the model's objective. */
  readonly task: TaskName;
  readonly loss: Loss;
  /**
   * Batch normalization layers in the suffix for which gradients() uses the micro-batch's statistics; none if absent.
   */
  readonly statistics?: StatisticsLayout;
  /** Maximum number of positions per sequence at which the objective needs logits; all positions if absent. */
  readonly lossPositionsMax?: number | undefined;
}

/** Runs the model for one stage: frozen features, gradients and evaluation. */
export interface StageProgram {
  readonly partition: Partition;
  /** The trainable tensors, in the layout of every gradient and state vector of this stage. */
  readonly layout: TensorLayout;
  /**
   * Computes boundary features of one block of samples, [blockSize, rowBytes], in inference mode and without gradients.
   * Returns [blockSize, partition.boundaryFloats].
   */
  features(rows: Uint8Array): Float32Array;
  /** Starts features() without waiting for a device. The returned function, which must be called once, returns them. */
  startFeatures(rows: Uint8Array): () => Float32Array[];
  /**
   * Computes the gradient of a micro-batch. `target`: layout.length floats that it is written to; a fresh vector when
   * absent.
   */
  gradients(batch: MicroBatch, target?: Float32Array): MicroBatchGradient;
  /** Starts the same computation and leaves its results on the model's device, without waiting for it. */
  gradientsOnDevice(batch: MicroBatch): DeviceGradient;
  /** Moves a micro-batch's features to the model's device. The caller disposes the result. */
  featuresOnDevice(features: Features): DeviceTensor;
  /** Moves a whole micro-batch to the model's device in the background. Its features may change once this returns. */
  uploadBatch(batch: MicroBatch): Promise<UploadedBatch>;
  /**
   * Computes the model's outputs, [blockSize, outputs], from boundary features [blockSize, boundaryFloats]. A windowed
   * model takes one row per window, here and wherever else sample features are passed.
   */
  outputs(features: Features): Float32Array;
  /**
   * Computes outputs like answers(), plus each sample's loss, for a batch with one row per label. Padding rows may have
   * any label. Each batch size is compiled separately, and may round differently.
   */
  evaluate(features: Features, labels: LabelColumn): Evaluated;
  /**
   * Computes per-sample losses, [blockSize], from outputs [blockSize, outputs], which may be averages of model outputs.
   */
  lossesOf(outputs: Float32Array, labels: LabelColumn): Float32Array;
  /** Creates the objective's metric accumulator for this model's outputs. */
  counting(request: Omit<EvaluationRequest, Exclude<keyof OutputSpec, 'confidenceThreshold'>>): Accumulator;
  dispose(): void;
}

/** One forward pass through frozen layers that produces the features at several cache boundaries (`targets`). */
export interface PrefixPass {
  /** The boundary whose rows are the input; null: the samples. */
  readonly from: Partition | null;
  readonly targets: readonly Partition[];
}

export interface PrefixProgramOptions extends PrefixPass {
  readonly blockSize: number;
}

export interface PrefixProgram {
  /**
   * Computes one block in inference mode, from samples as for StageProgram.features or from rows of `from` as bytes of
   * their floats. Returns [blockSize, boundaryFloats] of each target.
   */
  run(input: Uint8Array): Float32Array[];
  /**
   * Like StageProgram.startFeatures. A program in `tails` continues from the target with the same index, and its outputs
   * replace that target's, which then never leaves the engine.
   */
  start(input: Uint8Array, tails?: readonly (PrefixProgram | undefined)[]): () => Float32Array[];
  /** Starts as such a tail, on the engine's own tensor. */
  startOn(rows: object): () => Float32Array[];
  dispose(): void;
}

/** A batch of boundary features, [rows, boundaryFloats]. */
export type Features =
  | Float32Array
  /** The samples' bytes, [rows, rowBytes], for a stage without frozen layers. */
  | { readonly samples: Uint8Array }
  /** Assembles the batch on the device. The caller disposes the result. */
  | { readonly assemble: () => DeviceTensor };

/** One shard's samples of one step, padded to microBatch; a padded or bad sample has weight 0. */
export interface MicroBatch {
  /** Boundary features, [microBatch, boundaryFloats]. */
  readonly features: Features;
  /** Each sample's label, in the coordinates of the model's input. */
  readonly labels: LabelColumn;
  /** Each sample's weight in the loss; 0 for a row without a sample. */
  readonly weights: Float32Array;
  /** Each sample's id, which is part of the key of its dropout mask. */
  readonly sampleIds: readonly string[];
  readonly epoch: number;
  /** For texts in length buckets: the longest bucket of the samples. Later positions are not computed. */
  readonly length?: number | undefined;
  /** For mixup and CutMix: each partner's label, and the weight of the sample's own label. Absent without mixing. */
  readonly mixed?: { readonly labels: LabelColumn; readonly share: number };
}

export interface ShardWork {
  readonly shard: number;
  readonly batch: MicroBatch;
  /** Number of readable samples in the batch; without any, the shard contributes zeros. */
  readonly count: number;
}

export interface Evaluated {
  /** The model's outputs; for an objective with a per-token loss, each sample's metric instead. */
  readonly outputs: Float32Array;
  readonly losses: Float32Array;
}

export interface MicroBatchGradient extends LossSums {
  /** The gradient of the weighted loss *sum*, in `target` where one was given. */
  readonly gradient: Float32Array;
}

export interface UploadedBatch {
  /** Like gradientsOnDevice(), without a copy that would wait for the device. */
  gradients(): DeviceGradient;
  dispose(): void;
}

export interface DeviceGradient {
  /** The gradient of the weighted loss sum, in the padded layout. */
  readonly gradient: DeviceTensor;
  /** Like LossSums.moments; null if the program measures no statistics. */
  readonly moments: DeviceTensor | null;
  /** Downloads the losses in the background, so that sums() does not wait. */
  prefetchSums(): Promise<void>;
  /** Waits for the device and downloads the losses. */
  sums(): Omit<LossSums, 'moments'>;
  dispose(): void;
}

export interface LossSums {
  /** Sum over samples of weight x loss, float64 of float32 per-sample losses. */
  readonly loss: number;
  /** Metrics over the samples with weight > 0; a mixed sample counts with its dominant label. */
  readonly metrics: StepMetrics;
  /** Mean and biased variance of the micro-batch's rows of weight > 0, in the program's statistics layout. */
  readonly moments: Float32Array;
}

export interface MomentsProgramOptions {
  /** The layers that normalize with the block's statistics; every other layer is in inference mode. */
  readonly statistics: StatisticsLayout;
  readonly blockSize: number;
}

export interface MomentsProgram {
  /** Measures one block of samples in a forward pass; rows that are not `present` do not count. */
  moments(rows: Uint8Array, present: readonly boolean[]): Float32Array;
  dispose(): void;
}
