// Messages between a command and its inference process. Each request has a number, which its notices and its answer
// have too: while one is computed, the samples of the next can be read. Messages are structured clones: typed arrays
// and maps cross as they are.

import type { EngineKind, Loss, ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import type { CutText } from '@thaw/common/modalities/modality.ts';
import type { TestViews } from '@thaw/common/modalities/test-views.ts';
import type { Turn } from '@thaw/common/modalities/texts/conversation.ts';
import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import type { VectorPlace } from '@thaw/common/model/vector-place.ts';
import type { RangePoint, RateRange } from '@thaw/common/schedule/range-test.ts';
import type { MeasuredTimes } from '@thaw/common/schedule/scale-estimate.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { FilePlace, FloatType } from '@thaw/common/tensors/large-tensor.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { SampleRef } from '../cache/level.ts';
import type { EngineClass } from '../engine/engine.ts';
import type { Choice } from '../generation/choose-token.ts';
import type { Likeliest, WrittenAnswer } from '../generation/likeliest-tokens.ts';
import type { TimedJob } from './measure-times.ts';

export interface DescribedEngine {
  readonly engineClass: EngineClass;
  /** Why the engine sees no GPU, in its own words; null where it sees one, or has nothing to say. */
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
  /** Settings by which the model reads its samples. */
  readonly preprocessing: object;
  readonly loss: Loss;
  /**
   * The number that divides the logits of predictions; 1 leaves the probabilities as they are. Evaluations do not use
   * it.
   */
  readonly temperature: number;
  /** The views of a sample whose answers are averaged; absent for one. */
  readonly testViews?: TestViews | undefined;
  readonly engine: EngineKind;
  /** On how many threads the engine computes; by default on one. Another number gives other last digits. */
  readonly threads?: number;
  /** Whether a sample must get the bits that it got in training's evaluation, also where that takes more memory. */
  readonly isExact?: boolean;
  /** Whether the process answers a few samples and ends, so that the first answer counts most. */
  readonly isBrief?: boolean;
}

/** The sample's file with an absolute path, the part of a file that the sample is, or what its file would hold. */
export type PlacedSample = string | (Piece & { readonly file: string }) | Uint8Array;

/** What became of one sample. */
export type Prediction =
  /**
   * The network's outputs for the sample, [outputs]. `cut`: the sample is a text that is longer than the network sees.
   */
  | { readonly kind: 'predicted'; readonly outputs: Float32Array; readonly cut?: CutText }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** A network that is asked for the vectors of samples. */
export interface VectorModel
  extends Pick<InferenceModel, 'graph' | 'weights' | 'task' | 'preprocessing' | 'loss' | 'engine'> {
  readonly place: VectorPlace;
  /**
   * The cache folder, in which vectors are looked up and kept. Null computes each sample alone, which is sooner for a
   * few of them and gives other last digits.
   */
  readonly cacheDirectory: string | null;
}

/** What became of one sample whose vector was asked for. `isKept`: the feature cache had it. */
export type Embedded =
  | { readonly kind: 'embedded'; readonly vector: Float32Array; readonly isKept: boolean; readonly cut?: CutText }
  | { readonly kind: 'unreadable'; readonly reason: string };

/** The part of a file that a sample is. */
export interface Piece {
  /** First byte of the sample in its file. */
  readonly offset: number;
  readonly bytes: number;
}

/** Samples with labels, in parallel columns with one entry for each sample. */
export interface LabelledSamples {
  readonly ids: readonly string[];
  /** The samples' files, as absolute paths. */
  readonly files: readonly string[];
  /** Each sample's label: an index into the model's classes, or the number itself. */
  readonly labels: readonly number[];
  /** Start and end of each sample in its file, in the form that manifests have. */
  readonly stretches?: readonly number[];
  /** The part of its file that each sample is; absent where samples are whole files. */
  readonly pieces?: readonly Piece[];
  /** What each sample shows, packed; absent where labels have no places. */
  readonly regions?: readonly Uint8Array[];
}

export interface TextRequest extends Choice {
  /** The text that the model continues; for a chat model a question, or the conversation so far. */
  readonly text: string | readonly Turn[];
  /** The written text ends before the first of these. */
  readonly stops?: readonly string[];
  /** Whether a conversation that is too long for the model loses its earliest turns. */
  readonly mayForget?: boolean;
  /** How many tokens are written at most. */
  readonly tokens: number;
  readonly seed: number;
}

export interface WrittenText {
  /** The text that was written, without the given one. */
  readonly text: string;
  readonly tokens: number;
  /** How many tokens the model was given, and how many of these it had read for an earlier text. */
  readonly givenTokens: number;
  readonly sparedTokens: number;
  /** Whether the model ended the text by itself, or came to a stop. */
  readonly isEnded: boolean;
  readonly seconds: number;
}

export type Request =
  | { readonly kind: 'describe'; readonly engine: EngineKind }
  | { readonly kind: 'open'; readonly model: Omit<InferenceModel, 'weights'> }
  /** `isSoon`: somebody waits for the answer, and its last digits matter less. */
  | { readonly kind: 'predict'; readonly samples: readonly PlacedSample[]; readonly isSoon?: boolean }
  | { readonly kind: 'prepare' }
  | { readonly kind: 'openVectors'; readonly model: Omit<VectorModel, 'weights'> }
  | { readonly kind: 'embed'; readonly samples: readonly PlacedSample[] }
  | { readonly kind: 'evaluate'; readonly samples: LabelledSamples }
  | { readonly kind: 'generate'; readonly request: TextRequest }
  | { readonly kind: 'likeliest'; readonly written: WrittenAnswer }
  | { readonly kind: 'testRange'; readonly subject: Omit<RangeSubject, 'weights'> }
  | { readonly kind: 'computeFeatures'; readonly subject: Omit<FeatureSubject, 'weights'> }
  | { readonly kind: 'measure'; readonly job: Omit<TimedJob, 'weights'> };

/** The values of a tensor, or where they lie in a file that the inference process was started with. */
export type SentTensor = Tensor | { readonly type: FloatType; readonly place: FilePlace };

export type ToInference =
  | { readonly kind: 'request'; readonly number: number; readonly request: Request }
  /** A weight of the network that the next request names: one message could not hold all of a large one. */
  | { readonly kind: 'weight'; readonly name: string; readonly tensor: SentTensor }
  /** Ends the text that is being written; this is not answered. */
  | { readonly kind: 'stop' };

export type Reply =
  | { readonly kind: 'described'; readonly description: DescribedEngine }
  | { readonly kind: 'opened'; readonly engineClass: EngineClass }
  | { readonly kind: 'predicted'; readonly predictions: readonly Prediction[] }
  | { readonly kind: 'embedded'; readonly embedded: readonly Embedded[] }
  | { readonly kind: 'prepared'; readonly samplesAtOnce: number }
  | { readonly kind: 'evaluated'; readonly evaluated: Evaluated__Output }
  | { readonly kind: 'generated'; readonly written: WrittenText }
  | { readonly kind: 'listed'; readonly likeliest: readonly Likeliest[] }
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
  /** The next piece of a text that is written. */
  | { readonly kind: 'written'; readonly text: string }
  /** Says that the given text is longer than the model sees: only its last `kept` tokens were read. */
  | { readonly kind: 'textCut'; readonly tokens: number; readonly kept: number }
  /** Says that a conversation is longer than the model's places: its first turns behind the system's were not read. */
  | { readonly kind: 'turnsForgotten'; readonly turns: number; readonly places: number }
  /** Says that some texts are longer than the network sees: their first `read` tokens are evaluated. */
  | { readonly kind: 'textsCut'; readonly texts: number; readonly of: number; readonly read: number };

export type FromInference = { readonly number: number } & (
  | { readonly kind: 'reply'; readonly reply: Reply }
  | { readonly kind: 'notice'; readonly notice: Notice }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
);

export interface RangeResult {
  readonly points: readonly RangePoint[];
  /**
   * Why the test has ended. range: all steps were taken. notFinite: a loss, gradient or weight became NaN or infinite.
   */
  readonly ended: 'range' | 'diverged' | 'notFinite';
  readonly engineClass: EngineClass;
}

/** A prepared job, as far as the test of its first stage needs it. */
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
export interface FeatureSubject extends TimedJob {
  readonly refs: readonly SampleRef[];
  readonly cacheDirectory: string;
}

export interface FrozenFeatures {
  /** The features of each sample that was asked for, averaged over their places; null for one that cannot be read. */
  readonly rows: readonly (Float32Array | null)[];
  /** How many samples were not in the cache. */
  readonly computed: number;
  /** What the frozen layers take for a sample in a full block, without reading it. */
  readonly sampleSeconds: number;
}
