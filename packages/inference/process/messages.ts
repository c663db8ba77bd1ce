// Messages between a command and its inference process. Notices and replies carry their request's number, so requests
// can overlap: the next request's samples are read while one is computed. Messages are structured clones, so they can
// contain typed arrays and maps.

import type { ChunkedVideo, TimeRange } from '@thaw/common/data/manifest.ts';
import type { PrintRecord } from '@thaw/common/data/print-record.ts';
import type { FileRange } from '@thaw/common/data/sample-file.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import type { PackOrigin } from '@thaw/common/features/pack.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { FloatType, TensorLocation } from '@thaw/common/tensors/large-tensor.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import type { SamplingParams } from '@thaw/engine/text-generation/sample-token.ts';
import type { GeneratedAnswer, TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import type { EmbeddingSpec } from '@thaw/graph/embedding-output.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { RangePoint, RateRange } from '@thaw/schedule/range-test.ts';
import type { MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import type { CutText } from '@thaw/tasks/modalities/modality.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';
import type { TimedJob } from './measure-times.ts';
import type { BlocksRequest, BlocksTrial } from './try-blocks.ts';

export interface DescribedEngine {
  readonly engineClass: EngineClass;
  /** The engine's explanation for seeing no GPU; null if it sees one or gives no reason. */
  readonly withoutGpu: string | null;
  /** Result of TensorFlow's check of the NVIDIA libraries; absent except for its CUDA build. */
  readonly findsCudaLibraries?: boolean;
  /** Describes the GPU's wrong result of a test matmul; absent if it was right. */
  readonly wrongGpuResult?: string;
}

export interface InferenceModel {
  readonly graph: Graph;
  readonly weights: Weights;
  readonly task: TaskName;
  /** The model's preprocessing settings. */
  readonly preprocessing: object;
  readonly loss: Loss;
  /** Calibration temperature, which divides the logits of predictions; 1 has no effect. Evaluation does not use it. */
  readonly temperature: number;
  /** Test-time augmentation: the views whose outputs are averaged; absent for a single view. */
  readonly testViews?: TestViews | undefined;
  /** The typical duration of the training clips. With it, a much longer video is classified in windows. */
  readonly clipSeconds?: number | undefined;
  readonly engine: EngineKind;
  /** 1 to run on the first visible GPU; default 0. */
  readonly gpus?: number;
  /** The default is `off`. */
  readonly compileMode?: CompileMode;
  /** Number of engine threads; default 1. It affects the last digits of the outputs. */
  readonly threads?: number;
  /** Whether outputs must be bitwise identical to those of evaluation during training, even at a cost in memory. */
  readonly isExact?: boolean;
  /** Whether the process exits after a few samples, so the time to the first prediction matters most. */
  readonly isBrief?: boolean;
}

/** A sample given as an absolute path, a byte range of a file, its raw bytes, or a time range of a video. */
export type SampleInput =
  | string
  | FileRange
  | Uint8Array
  | { readonly video: string | FileRange; readonly timeRange: TimeRange };

export interface SampleLocation {
  /** An absolute path, which is a mounted one for an object in a bucket. */
  readonly file: string;
  /** The sample's byte range, if it comes from a table or tar archive. */
  readonly piece?: Piece | undefined;
}

/** The inference process borrows a sample's downloaded file from its parent, and releases it after decoding. */
export type LeaseRequest =
  | { readonly kind: 'borrow'; readonly lease: number; readonly sample: SampleLocation }
  | { readonly kind: 'release'; readonly lease: number };

export type LeaseReply = { readonly kind: 'lent'; readonly lease: number } & (
  | { readonly path: string }
  | { readonly code: string; readonly message: string }
);

/** A time range of a video that could not be decoded, in seconds. */
export interface UndecodedRange {
  readonly start: number;
  readonly end: number;
  readonly reason: string;
  /** Whether the model saw the frames with their damage concealed, as in a player. Otherwise it saw nothing. */
  readonly concealed: boolean;
}

/** A window of a long recording, in seconds, with its class probabilities. */
export interface ClassifiedWindow {
  readonly start: number;
  readonly end: number;
  readonly outputs: Float32Array;
  readonly isBlank?: true | undefined;
}

/** The prediction for one sample, or why it could not be read. */
export type Prediction =
  /** The model's outputs for the sample, [outputs]. `cut` is set if a text was truncated to the sequence length. */
  | {
      readonly kind: 'predicted';
      readonly outputs: Float32Array;
      readonly cut?: CutText;
      /** Set for an image or clip that is one shade of gray throughout, such as a black video. */
      readonly isBlank?: true | undefined;
      /** Set if parts of a long video could not be decoded. */
      readonly undecoded?: readonly UndecodedRange[];
      /** The readable windows of a long recording, in order. `outputs` is their mean. */
      readonly timeline?: readonly ClassifiedWindow[];
    }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** A model that computes embeddings. */
export interface EmbeddingModel extends BareModel {
  /** The layer that produces the embedding, with its pooling and normalization. */
  readonly embedding: EmbeddingSpec;
  /**
   * The cache folder for embeddings. With null, each sample is computed individually, which is faster for a few samples
   * but changes the last digits.
   */
  readonly cacheDirectory: string | null;
  /** The same for all processes of a command, so that a later command verifies their cached embeddings only once. */
  readonly origin?: PackOrigin;
}

/** One sample's embedding, or why it could not be read. `isKept` marks a feature cache hit. */
export type Embedded =
  | { readonly kind: 'embedded'; readonly vector: Float32Array; readonly isKept: boolean; readonly cut?: CutText }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** A sample's byte range within a file. */
export interface Piece {
  /** First byte of the sample in its file. */
  readonly offset: number;
  readonly bytes: number;
}

/** Samples with labels, in parallel columns with one entry for each sample. */
export interface LabeledSamples {
  readonly ids: readonly string[];
  /** The samples' files, as absolute paths. */
  readonly files: readonly string[];
  /** Each sample's label: an index into the model's classes, or a regression target. */
  readonly labels: readonly number[];
  /** Each sample's time range in its file: interleaved start and end times in milliseconds (or openEnd). */
  readonly timeRanges?: readonly number[];
  /** Each sample's byte range in its file; absent if samples are whole files. */
  readonly pieces?: readonly Piece[];
  /** Each sample's packed annotations; absent if labels are plain classes or numbers. */
  readonly regions?: readonly Uint8Array[];
  /** The whole videos, if the samples are chunks. */
  readonly videos?: readonly ChunkedVideo[];
  /** The confidence threshold at which a detector is evaluated. */
  readonly confidenceThreshold?: number | undefined;
  /** The fingerprints of the model's training samples, whose near-duplicates are left out. */
  readonly trainedPrints?: PrintRecord | undefined;
}

export interface TextRequest extends SamplingParams {
  /** The prompt. For a chat model, this is a question or the conversation so far. */
  readonly text: string | readonly Turn[];
  /** Stop sequences; the generated text ends before the first match. */
  readonly stops?: readonly string[];
  /** Whether the earliest turns may be dropped if a conversation exceeds the context length. */
  readonly mayForget?: boolean;
  /** Maximum number of tokens to generate. */
  readonly tokens: number;
  readonly seed: number;
}

export interface GeneratedText {
  /** The generated text, without the prompt. */
  readonly text: string;
  readonly tokens: number;
  /** Number of prompt tokens, and how many of them were served from the KV cache. */
  readonly givenTokens: number;
  readonly sparedTokens: number;
  /** Whether generation ended at an end token or a stop sequence. */
  readonly isEnded: boolean;
  readonly seconds: number;
}

/** A model without the settings of predictions or embeddings. */
export type BareModel = Pick<
  InferenceModel,
  'graph' | 'weights' | 'task' | 'preprocessing' | 'loss' | 'engine' | 'gpus' | 'compileMode'
>;

export type Request =
  /** Trials of the compilation check: a model's backbone on these samples, and the blocks of the GPU self-test. */
  | {
      readonly kind: 'tryBackbone';
      readonly model: Omit<BareModel, 'weights'>;
      readonly samples: readonly SampleInput[];
    }
  | { readonly kind: 'tryBlocks'; readonly blocks: BlocksRequest }
  | { readonly kind: 'describe'; readonly engine: EngineKind }
  | { readonly kind: 'open'; readonly model: Omit<InferenceModel, 'weights'> }
  /** `isSoon` prefers low latency over bitwise identical outputs. */
  | { readonly kind: 'predict'; readonly samples: readonly SampleInput[]; readonly isSoon?: boolean }
  /** Warms up the low-latency mode. The reply's `samplesAtOnce` is the preferred batch size. */
  | { readonly kind: 'prepare' }
  /** Opens a model for embeddings. */
  | { readonly kind: 'openVectors'; readonly model: Omit<EmbeddingModel, 'weights'> }
  | { readonly kind: 'embed'; readonly samples: readonly SampleInput[] }
  | { readonly kind: 'evaluate'; readonly samples: LabeledSamples }
  | { readonly kind: 'generate'; readonly request: TextRequest }
  /** Requests the top log probabilities at each position of the answer in `written`. */
  | { readonly kind: 'likeliest'; readonly written: GeneratedAnswer }
  /** Runs a learning-rate range test. */
  | { readonly kind: 'testRange'; readonly subject: Omit<RangeSubject, 'weights'> }
  | { readonly kind: 'computeFeatures'; readonly subject: Omit<FeatureSubject, 'weights'> }
  | { readonly kind: 'measure'; readonly job: Omit<TimedJob, 'weights'> };

/** A tensor's values, or their location in a file that the inference process inherited. */
export type SentTensor = Tensor | { readonly type: FloatType; readonly location: TensorLocation };

export type ToInference =
  | LeaseReply
  | { readonly kind: 'request'; readonly number: number; readonly request: Request }
  /** One weight of the next request's model. A large model would not fit in a single message. */
  | { readonly kind: 'weight'; readonly name: string; readonly tensor: SentTensor }
  /** Stops the current text generation; there is no reply. */
  | { readonly kind: 'stop' };

export type Reply =
  | { readonly kind: 'triedBackbone'; readonly trial: Trial }
  | { readonly kind: 'triedBlocks'; readonly trial: BlocksTrial }
  | { readonly kind: 'described'; readonly description: DescribedEngine }
  | { readonly kind: 'opened'; readonly engineClass: EngineClass }
  | { readonly kind: 'predicted'; readonly predictions: readonly Prediction[] }
  | { readonly kind: 'embedded'; readonly embedded: readonly Embedded[] }
  | { readonly kind: 'prepared'; readonly samplesAtOnce: number }
  | { readonly kind: 'evaluated'; readonly evaluated: Evaluated__Output }
  | { readonly kind: 'generated'; readonly written: GeneratedText }
  | { readonly kind: 'listed'; readonly likeliest: readonly TopLogprobs[] }
  | { readonly kind: 'rangeTested'; readonly result: RangeResult }
  | { readonly kind: 'featuresComputed'; readonly features: FrozenFeatures }
  | { readonly kind: 'measured'; readonly times: MeasuredTimes };

export type Notice =
  | {
      readonly kind: 'progress';
      readonly phase: 'features' | 'evaluate' | 'step';
      readonly done: number;
      readonly total: number;
    }
  | { readonly kind: 'badSample'; readonly id: string; readonly reason: string }
  /** A window of a long video that evaluation could not decode. A `badSample` notice has the reason. */
  | { readonly kind: 'badWindow'; readonly id: string; readonly start: number; readonly end: number }
  /** The next chunk of generated text. */
  | { readonly kind: 'written'; readonly text: string }
  /** The prompt exceeded the context length, so only its last `kept` tokens were used. */
  | { readonly kind: 'textCut'; readonly tokens: number; readonly kept: number }
  /** A conversation exceeded the context length, so its earliest non-system turns were dropped. */
  | { readonly kind: 'turnsForgotten'; readonly turns: number; readonly contextLength: number }
  /** Evaluation truncated `texts` samples, out of a total of `of`, to their first `read` tokens. */
  | { readonly kind: 'textsCut'; readonly texts: number; readonly of: number; readonly read: number };

export type FromInference = { readonly number: number } & (
  | { readonly kind: 'reply'; readonly reply: Reply }
  | { readonly kind: 'notice'; readonly notice: Notice }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
);

/** The result of a learning-rate range test. */
export interface RangeResult {
  readonly points: readonly RangePoint[];
  /**
   * Why the test has ended. range: all steps were taken. notFinite: a loss, gradient or weight became NaN or infinite.
   */
  readonly ended: 'range' | 'diverged' | 'notFinite';
  readonly engineClass: EngineClass;
}

/** The parts of a prepared job that a learning-rate range test of its first stage needs. */
export interface RangeSubject {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly weights: Weights;
  /** The job's manifest in the form that trainers fetch. */
  readonly manifest: Uint8Array;
  readonly dataRoot: string;
  readonly range: RateRange;
}

/** A prepared job whose first stage trains a head, and the samples whose frozen features are wanted. */
/** A position in an image, as fractions of its width and height. */
export type ImagePoint = readonly [x: number, y: number];

export interface FeatureSubject extends TimedJob {
  /** Requests the feature maps' cells at these points, [points, channels], instead of their average. */
  readonly points?: readonly ImagePoint[] | undefined;
  readonly refs: readonly SampleRef[];
  readonly cacheDirectory: string;
  /** The encoded fingerprints of the samples that the model was trained on. */
  readonly earlierPrints?: Uint8Array | undefined;
}

export interface FrozenFeatures {
  /** With `earlierPrints`: the requested samples that are near-duplicates of those. */
  readonly seen?: readonly SampleRef[];
  /** Each requested sample's features; null for an unreadable sample. */
  readonly rows: readonly (Float32Array | null)[];
  /** How many samples were not in the cache. */
  readonly computed: number;
  /** Time per sample in the frozen prefix with full blocks, excluding data loading. */
  readonly sampleSeconds: number;
}
