// A job with all defaults and names resolved, as the coordinator and trainers use it. resolve.ts creates it once, and
// it is stored and never modified. No later code reads the YAML or applies a default.

import type { BadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { AdapterRules } from '@thaw/graph/adapters/adapted-layers.ts';
import type { DropoutRates } from '@thaw/graph/dropout.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { HeadLayer } from '@thaw/graph/head.ts';
import type { HeadSearch } from '@thaw/graph/head-search/candidates.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { CopyRecipe } from '@thaw/tasks/modalities/clips/copies/copy-recipe.ts';
import type { Variation } from '@thaw/tasks/modalities/modality.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import type { Fold } from './fold.ts';

export interface ResolvedJob {
  readonly apiVersion: 'thaw.dev/v1alpha1';
  readonly name: string;
  readonly task: TaskName;
  readonly model: ResolvedModel;
  readonly data: ResolvedData;
  readonly train: ResolvedTrain;
  readonly stages: readonly ResolvedStage[];
  readonly trainers: ResolvedTrainers;
  readonly output: ResolvedOutput;
  readonly snapshot: ResolvedCheckpoint;
  /** How long requests to a bucket are retried; absent for the default. */
  readonly bucket?: { readonly retrySeconds: number };
  /** How the job monitors forgetting of the previous task; absent if it does not. */
  readonly retention?: ResolvedRetention;
  /** Which runs of a recurring job are served and retained; absent in other jobs. */
  readonly repeat?: { readonly serve: 'ifBetter' | 'always'; readonly keep: number };
}

export interface ResolvedRetention {
  readonly source: string;
  /** Maximum allowed drop in the previous task's accuracy; null only monitors it. */
  readonly maxDrop: number | null;
  /** Whether a stage that exceeds maxDrop ends with its best earlier epoch or is rolled back. */
  readonly onExceed: 'stop' | 'rollback';
}

export interface ResolvedModel {
  /** Like every source of a resolved job, it has no query. Only the job file has the URL that can be fetched. */
  readonly source: string;
  /** Source of a built-in model's weights; null for random weights. Absent for other models. */
  readonly weights?: string | null;
  /** Preprocessing settings, as defined by the task's modality. */
  readonly preprocessing: object;
  /** Layer whose output the head is put on, by its name in the source model. */
  readonly cut: string;
  /** The head: an optional feature reduction layer, the job's own layers, then the output layer. */
  readonly head: readonly HeadLayer[];
  /** The alternatives to `cut` and to the head's pooling, which the run compares before its first stage. */
  readonly search?: HeadSearch;
  /** Settings for new LoRA adapters, or the source of trained ones; absent without adapters. */
  readonly adapters?: AdapterRules | { readonly source: string };
  /** Dropout rates in the backbone; absent if all are 0. */
  readonly dropout?: DropoutRates;
}

export type DataFormat = 'imageFolder' | 'csv' | 'webdataset';

export type NamedColumn = 'path' | 'text' | 'textPair' | 'label' | 'split' | 'start' | 'end';
/** Column names of a CSV/JSONL file. */
export type ColumnNames = Readonly<Partial<Record<NamedColumn, string | undefined>>> & {
  /** For multi-label data: one indicator column per label. */
  readonly labels?: readonly string[] | undefined;
  /** The separator between several labels in one cell. */
  readonly separator?: string | undefined;
};

export interface ResolvedData extends BadSampleLimit {
  readonly source: string;
  readonly format: DataFormat;
  /** Column names of the source table, if the job sets any. */
  readonly columns?: ColumnNames;
  /** Character encoding of non-Unicode tables, if the job sets one. */
  readonly encoding?: string;
  readonly ignore?: readonly string[];
  readonly split: ResolvedSplit;
  /** The number of shards, which never depends on the number of trainers. */
  readonly shards: number;
  readonly augment: readonly Variation[];
  /** Augmented versions of each training sample; epoch e uses view e mod views. */
  readonly views: number;
  /** Views per sample whose predictions are averaged at test time; absent for a single view. */
  readonly testViews?: TestViews;
  /**
   * The held-out samples that trainers leave out (ADR 55): copies of training samples, or also other parts of their
   * recordings. Absent for texts.
   */
  readonly nearDuplicates?: 'copies' | 'scenes';
  /** The blob with the fingerprints of the samples that the initial model was trained on, which count as training samples. */
  readonly earlierPrints?: Digest;
  /** The quality of a video job's compact copies. */
  readonly copyRecipe?: CopyRecipe;
}

/**
 * How the dataset is split: by the hash of each sample's (or group's) ID, stratified by class, or by explicit sources.
 */
export type ResolvedSplit = (HashSplit | ExplicitSplit) & {
  /** Set if the dataset's own splits are kept even if they leak. */
  readonly isOfficial?: true;
};

export interface HashSplit {
  readonly kind: 'hash';
  readonly train: number;
  readonly validation: number;
  readonly test: number;
  readonly group?: string;
  /** The test fold; absent without cross-validation. */
  readonly fold?: Fold;
  /** Set if a sample's split must not depend on the other samples, as in a recurring job. */
  readonly isStable?: true;
}

interface ExplicitSplit {
  readonly kind: 'explicit';
  readonly train: string;
  readonly validation: string;
  readonly test: string;
  /** Set if the job pools the three sources, and splits them again. */
  readonly again?: HashSplit;
}

export interface ResolvedTrain {
  readonly seed: number;
  /** Samples per shard per step. */
  readonly microBatch: number;
  readonly loss: Loss;
  /** Loss weight per class; null = 1 for all. */
  readonly classWeights: readonly number[] | null;
  readonly mixup: Mixing | null;
  readonly cutmix: Mixing | null;
  readonly gradientClip: { readonly norm: number } | null;
  /** Set where gradients are added up in 16 bits instead of 32. */
  readonly gradientPrecision?: 'int16';
  /** L2 on kernels, λ/2·‖w‖² added to the loss; 0 = off. */
  readonly l2: number;
  readonly onNonFinite: 'fail' | 'skipRare' | 'skipStep';
}

/** MixUp or CutMix settings. */
export interface Mixing {
  /** The mixing ratio is sampled from Beta(alpha, alpha). */
  readonly alpha: number;
  /** Whether the inputs are mixed, or the frozen prefix's features at the cache boundary. */
  readonly at: 'pixels' | 'boundary';
}

/** The precision of matmuls and convolutions. */
export type MatmulPrecision = 'float32' | 'bfloat16';

export interface ResolvedTrainers {
  readonly replicas: number;
  readonly min: number;
  readonly max: number;
  /** The most trainers that Thaw adds on its own. Absent if the job file sets `max`, which is then that limit too. */
  readonly autoscaleMax?: number;
  /** Engine threads per trainer. Results differ bitwise between thread counts. */
  readonly threads: number;
  readonly engine: EngineKind;
  /** Absent for the default: TF32 on GPUs that support it, otherwise float32. */
  readonly products?: MatmulPrecision;
  /** Set if a GPU compiles the backbone, as far as the compilation check allows. */
  readonly compile?: true;
  /** GPUs that one trainer needs; 0 = CPU. */
  readonly gpus: number;
  /**
   * Bytes that the feature cache may take: in one trainer's memory, and on a host's disk. Absent: the trainer decides.
   */
  readonly cache?: {
    readonly memoryBytes?: number;
    readonly diskBytes?: number;
    /** The folder that machines share, as `file:PATH`. */
    readonly shared?: string;
    /** The `trainable` patterns of other jobs' stages, whose features are also cached during feature extraction. */
    readonly alsoFor?: readonly (readonly string[])[];
  };
}

export interface ResolvedCheckpoint {
  /** Seconds between checkpoints within an epoch. */
  readonly everySeconds: number;
}

export interface ResolvedOutput {
  readonly uri: string;
  /** A folder in a bucket that gets a copy of the model. */
  readonly modelUri?: string;
  readonly formats: readonly Format[];
  /** Which weights are exported: those of the last stage's best epoch, or the final ones. */
  readonly weights: 'best' | 'last';
  readonly metric: string;
  /** `temperature`: predictions divide their logits by one number that is fitted on the validation set. */
  readonly calibrate: 'none' | 'temperature';
}
