// A modality is a type of input, such as images. Each has a folder that defines its job file fields, how files are
// preprocessed into rows (fixed-size byte records), how rows become model inputs, and how samples are displayed.
// Modalities are independent of objectives. Decoders load lazily and tensor operations are passed as an argument, so
// planning a job loads neither.

import type * as tf from '@tensorflow/tfjs-core';
import type { FileSeconds } from '@thaw/common/data/duration-cache.ts';
import type { SplitName, TimeRange } from '@thaw/common/data/manifest.ts';
import type { FileRange } from '@thaw/common/data/sample-file.ts';
import type { CoordinateTransformer, SampleSize } from '@thaw/common/labels/affine.ts';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { Problem } from '@thaw/common/schema/problem.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { z } from 'zod';
import type { Word } from '../objectives/token-classification/decode-entities.ts';
import type { CopyRecipe } from './clips/copies/copy-recipe.ts';
import type { Framing } from './test-views.ts';
import type { HeldOutQuestion } from './texts/held-out-questions.ts';

/** The modality's own types. Other code treats their values as opaque. */
export interface ModalityTypes {
  /** The value of `spec.model.input`. */
  readonly input: object;
  /** An entry of `spec.data.augment`. */
  readonly augment: object;
  /** The resolved preprocessing settings. */
  readonly settings: object;
  /** The preprocessing settings that a model source may declare. */
  readonly stated: object;
  /** An augmentation with its defaults resolved. */
  readonly augmentation: Variation;
}

/** Describes how the modality's files are recognized. */
export interface SampleFiles {
  /** The word for one sample in messages, such as `image`. */
  readonly noun: string;
  /** File extensions, in lower case and including the dot. */
  readonly extensions: ReadonlySet<string>;
  /** Extensions of images that are samples too, if they are animated. */
  readonly animationExtensions?: ReadonlySet<string> | undefined;
  /** Whether a table may define samples as time ranges of a file, with the columns `start` and `end`. */
  readonly hasTimeRanges?: boolean;
  /** Whether a folder of numbered images may be one sample. Listings mark such a folder with a trailing slash. */
  readonly readsFrameFolders?: boolean;
  /** Whether samples may be stored inline: in a table's `text` column, or consecutively in one file. */
  readonly canBeInline?: boolean;
  /**
   * Whether the modality opens files itself to read only the bytes it needs. It then receives local samples by path.
   */
  readonly opensFiles?: boolean;
  /** Returns a file's duration in seconds, or null if it is unreadable. */
  secondsOf?(file: string | FileRange): Promise<number | null>;
  /** Returns the source that a sample was cut from, if its name follows a public dataset's scheme; otherwise null. */
  sourceOf?(file: string): string | null;
}

/** A sample's bytes or, for modalities that open files, its path or its byte range in a larger file. */
export type Content = Uint8Array | string | FileRange;

export interface Modality<K extends ModalityTypes = ModalityTypes> extends SampleFiles {
  readonly fields: JobFields;
  /** Validates constraints between job file fields. */
  problems(spec: SampleSpec<K['input'], K['augment']>): Problem[];
  /** Returns the input shape that the job requests, or undefined to use the model's own. */
  wantedShape(input: K['input']): readonly number[] | undefined;
  /** Resolves the job's input settings against the model's. Throws JobInvalid or ModelInvalid. */
  resolve(
    spec: SampleSpec<K['input'], K['augment']>,
    model: ModelFacts<K['stated']>,
  ): ResolvedSamples<K['settings'], K['augmentation']>;
  /**
   * Suggests likely settings for a model that declares no preprocessing. Returns null if the model does not accept this
   * modality.
   */
  likely(model: ModelFacts<K['stated']>): string | null;
  /** The schema of the settings as stored with a trained model. */
  readonly stored: z.ZodType<K['settings']>;
  /** Adds the tokenizer files that a trained model needs to read raw samples. Absent if it needs none. */
  withTokenizer?(settings: K['settings'], tokenizer: TokenizerFiles): K['settings'];
  /** Formats settings for display. */
  describe(settings: K['settings'] | K['stated']): string;
  /** Returns a Markdown sentence for the model card on how to bring a sample to the model's input size. */
  resizing(settings: K['settings']): string;
  /** The model's input shape for one sample, such as [224, 224, 3]. */
  inputShape(settings: K['settings']): readonly number[];

  /** Whether the model sees a center crop, so test-time views can use other crops. Absent for non-visual modalities. */
  isCropped?(settings: K['settings']): boolean;

  /** How long samples are split into windows. Absent if the model sees each sample whole. */
  windows?(settings: K['settings']): Windowing;

  /** The throughput unit and its amount per sample, such as 128 tokens, if that is more useful than a sample count. */
  pace?(settings: K['settings']): ThroughputUnit;

  /** Version of the preprocessing rules. It is part of cache keys, so changing the string invalidates cached data. */
  readonly rules: string;
  toInput(settings: K['settings']): ToInput;
  /**
   * Enumerates the distinct augmented views if there are few, as with flips. Returns null if nearly every view is
   * unique.
   */
  fewOutcomes?(augment: readonly K['augmentation'][]): FewOutcomes | null;
  /** Maps sample coordinates to model input coordinates, for annotations. Absent if samples have no coordinates. */
  coordinateTransformer?(
    samples: Omit<ResolvedSamples<K['settings'], K['augmentation']>, 'warnings'>,
  ): CoordinateTransformer;
  /** Fills in input defaults for dense prediction tasks. `sizes` are the sizes of training samples. */
  gridInput?(input: K['input'], sizes: Iterable<SampleSize>): K['input'];
  /** Reads a sample's size from the header of its file or bytes. Returns null if the file is unreadable. */
  sizeOf?(file: string | Uint8Array): Promise<SampleSize | null>;
  /** Reads a sample's width / height as displayed, from its header. Returns null if the sample is unreadable. */
  aspectRatioOf?(bytes: Uint8Array): Promise<number | null>;
  /** Opens a sample reader and loads its decoders. */
  open(samples: Omit<ResolvedSamples<K['settings'], K['augmentation']>, 'warnings'>): Promise<RowReader>;

  /**
   * Opens a reader for inference on samples longer than the training length. Returns null if the model does not support
   * longer ones.
   */
  openFullLength?(settings: K['settings'], graph: Graph): Promise<FullLengthReader | null>;

  /**
   * Opens the preprocessor for samples that are chunked into rows once, before training. Trainers then read the rows.
   */
  openChunker?(wanted: ChunkerOptions<K['settings'], K['input']>): Promise<Chunker<K['settings']>>;

  /**
   * Opens a reader that only detects unreadable samples. It decodes at the smallest size and needs no model. `encoding`
   * is `spec.data.encoding`. Absent if the model's settings decide which samples can be read.
   */
  openCheck?(known?: Pick<ChunkerOptions, 'arePairs'>): Promise<SampleCheck>;
  /** Returns warnings about a split, based on some of its samples. `settings` are the job's. */
  warnings(set: string, samples: readonly UnreadSample[], settings?: K['settings']): Promise<string[]>;
  /**
   * Draws annotations on the upright image at its original size. Only for samples with coordinates. Throws BadSample.
   */
  drawOverlays?(bytes: Uint8Array, marked: readonly Overlay[], names: readonly string[]): Promise<Uint8Array>;
  /** Returns a thumbnail of a sample. `scale` enlarges that of an image. Throws if the sample cannot be decoded. */
  thumbnail(bytes: Content, timeRange?: TimeRange, scale?: number): Promise<Thumbnail>;
  /** Renders a preprocessed sample as a PNG. Absent for text. */
  preview?(row: Uint8Array, settings: K['settings']): Promise<Uint8Array>;
  /** Returns the words of a text that a trained model reads, each with the token positions of its predictions. */
  wordsOf?(bytes: Uint8Array, settings: K['settings'], graph: Graph): Promise<readonly Word[]>;
  /** Decodes a preprocessed sample to a string. Only for text. */
  quote?(row: Uint8Array, settings: K['settings']): Promise<string>;
  openFingerprints(): Promise<Fingerprints>;
}

/** Annotations to draw on an image. */
export interface Overlay {
  /** The annotations, in pixels of the original image. */
  readonly regions: Annotations;
  /** The connections between keypoints, and their left/right sides. */
  readonly skeleton?: Skeleton | undefined;
  /** Draws thin white lines, which distinguish the ground truth from predictions. */
  readonly isTruth?: boolean;
}

/**
 * A frozen backbone processes a long sample once, in consecutive independent windows. The trainable layers see all
 * windows of the sample together.
 */
export interface Windowing {
  /** Window duration in seconds. */
  readonly seconds: number;
  /** Maximum number of windows per sample. */
  readonly count: number;
  /** Preprocessing settings of a window. They determine its features, regardless of the sample that it belongs to. */
  readonly settings: object;
}

export interface ThroughputUnit {
  readonly unit: string;
  /** The number of units, such as tokens, in one sample. */
  readonly ofSample: number;
}

/** The job file fields of one modality. The job schema combines the fields of all modalities. */
export interface JobFields {
  /** The fields of `spec.model.input`. */
  readonly input: z.ZodObject;
  /** The augmentations allowed in `spec.data.augment`, by key. */
  readonly augment: Readonly<Record<string, z.ZodType>>;
}

export interface SampleSpec<Input = object, Augment = object> {
  /** The model's source. */
  readonly source: string;
  readonly input: Input;
  readonly augment: readonly Augment[];
}

export interface ModelFacts<Stated = object> {
  readonly source: string;
  readonly graph: Graph;
  /** The model name stored in the model file. */
  readonly name?: string | undefined;
  /** The preprocessing settings that the model source declares. */
  readonly stated?: Stated | undefined;
}

export interface ResolvedSamples<Settings = object, V = Variation> {
  readonly settings: Settings;
  /** Augmentations for the training set, in order. */
  readonly augment: readonly V[];
  readonly copyRecipe?: CopyRecipe | undefined;
  /** Warnings for the user. */
  readonly warnings: readonly string[];
}

/** The distinct augmented views of a sample when there are few, such as flipped and not flipped. */
export interface FewOutcomes {
  readonly count: number;
  /** Returns an ID for the view that this random stream produces. Views with the same ID are identical. */
  of(stream: RandomStream): number;
}

/** Builds a batch of model input, [samples, …], from concatenated rows. */
export interface ToInput {
  (ops: Ops, rows: Uint8Array): tf.Tensor;
  /** Describes the conversion if the rows are RGB bytes, so that a GPU can perform it. */
  readonly pixels?: {
    readonly sampleShape: readonly number[];
    /** The value of each byte in each of the model's channels, [3, 256]. */
    readonly table: Float32Array;
    readonly isBgr: boolean;
  };
}

/** Preprocesses samples into rows: fixed-size byte records, as stored in caches. */
export interface RowReader {
  /** Cache key for everything that determines a row's bytes, except the sample, its augmentation and the CPU. */
  readonly key: string;
  readonly rowBytes: number;
  /** The number of samples read concurrently. The default is the same as for images. */
  readonly atOnce?: number;
  /** The concurrency for small samples, which a reader may decode in batches. */
  readonly smallAtOnce?: number;
  readonly opensFiles?: boolean;
  /** Returns a file's duration, for readers that expect it in `Sample.fileSeconds`. */
  readonly secondsOf?: (bytes: Content) => Promise<FileSeconds>;
  /** Preprocesses a sample. `stream` is the random stream for augmentation, or null for none. Throws BadSample. */
  read(sample: Sample, stream: RandomStream | null): Promise<Uint8Array>;
  readonly copies?: SampleCopies | undefined;
}

/** Compact copies of samples: lossy, of one size, and much cheaper to read. One copy serves all views of its sample. */
export interface SampleCopies extends Pick<RowReader, 'key' | 'rowBytes'> {
  /** Throws BadSample. */
  make(sample: Sample): Promise<Uint8Array>;
  /** Like RowReader.read(). */
  read(copy: Uint8Array, stream: RandomStream | null): Promise<Uint8Array>;
}

/** Reads variable-length samples. Each length bucket has its own graph, and all graphs share the same weights. */
export interface FullLengthReader {
  /** Preprocesses a sample into a row of the smallest bucket that fits it. Throws BadSample. */
  read(sample: Sample): Promise<FullLengthRow>;
  /** Returns the graph, input conversion and reader for rows of `rowBytes` bytes. */
  sized(rowBytes: number): {
    readonly graph: Graph;
    readonly toInput: ToInput;
    readonly reader: RowReader;
    /** Set if rows of this size always run in full blocks of this many, as in training. */
    readonly blockSize?: number;
  };
  /** A few row sizes in ascending order, for callers that cannot afford a program per size. Rows are padded with 0xff. */
  readonly coarseSizes: readonly number[];
}

export interface FullLengthRow {
  readonly bytes: Uint8Array;
  /** Set if the sample exceeds the model's maximum sequence length and was truncated. */
  readonly cut?: CutText | undefined;
}

/** The length of a text in tokens, and how many of them were read. */
export interface CutText {
  readonly tokens: number;
  readonly read: number;
}

/** A reader that only checks whether samples are readable. */
export type SampleCheck = Omit<RowReader, 'key' | 'rowBytes'>;

/** A sample's bytes, or its path for readers that open files. */
export interface Sample<C extends Content = Content> {
  readonly bytes: C;
  /** The sample's time range in the file; absent for the whole file. */
  readonly timeRange?: TimeRange | undefined;
  /** The file's duration; absent if the header has not been read. */
  readonly fileSeconds?: FileSeconds | undefined;
  /** A longer video is not decoded, but throws TooLong. */
  readonly secondsMax?: number | undefined;
  /** The requested test-time view; absent for the center view. */
  readonly framing?: Framing | undefined;
  /** Whether damaged frames are decoded as well as possible, as in a player, instead of making the sample bad. */
  readonly concealsDamage?: boolean | undefined;
}

export interface ChunkerOptions<Settings = object, Input = object> {
  /** Settings from the model and the job. The chunker may choose values that the job leaves unset. */
  readonly settings: Settings;
  readonly input: Input;
  readonly graph: Graph;
  readonly tokenizer: TokenizerFiles;
  /**
   * The objective's label type. Samples without labels may be packed, so that one starts in the row where another ends.
   */
  readonly labels: LabelKind;
  /** Class names of the samples before chunking. */
  readonly classes: readonly string[];
  /** Whether the samples are parts of one document, so that no end-of-text token follows them. */
  readonly areParts: boolean;
  /** Whether rows may be shorter than the model's input, as in training. Inference needs rows of full length. */
  readonly mayBucket?: boolean | undefined;
  /** Set if each sample is a text pair. */
  readonly arePairs?: true | undefined;
  /** The encoding from which the samples were converted to UTF-8. It is part of the chunker's key. */
  readonly encoding?: string | undefined;
  /** Language modeling only: set if no EOS token ends a document, and document separators are ordinary text. */
  readonly omitsEos?: boolean | undefined;
  /** Yields samples that are evenly spaced over the training set. */
  readonly some: (most?: number) => AsyncIterable<Uint8Array>;
  /** Reads the samples of all splits. Default: `some`. */
  all?(): AsyncIterable<Uint8Array>;
}

/** Converts samples to rows once, before training, for example by tokenizing and packing texts. */
export interface Chunker<Settings = object> {
  readonly settings: Settings;
  /** Cache key for everything that determines the rows, except the samples. */
  readonly key: string;
  /** Starts a split. No row contains data from two splits. */
  begin(set: SplitName): ChunkSample;
  /** Returns warnings about all samples chunked so far. */
  warnings(): string[];
  /** Returns a warning if the tokenizer does not know much of a sample of the training set. */
  vocabularyWarnings?(): Promise<string[]>;
  /** Explains why a split may produce no rows, if the reason is not that its samples are short. */
  readonly emptyReason?: string;
  /** Class names of the rows, where they differ from those of the samples. */
  classesOf?(names: readonly string[]): readonly string[];
  /** Tokenizes a prompt for generation. Absent for models that do not generate text. Throws BadSample. */
  promptOf?(bytes: Uint8Array): readonly number[];
  /**
   * Builds a held-out prompt for checking an export, or returns null if the sample has no usable prompt. Absent for
   * models that do not generate text. Throws BadSample.
   */
  questionOf?(bytes: Uint8Array): HeldOutQuestion | null;
  /**
   * Returns non-fatal issues with a sample, each phrased as the end of a sentence. Absent if nothing is checked. Throws
   * BadSample.
   */
  issuesOf?(bytes: Uint8Array): readonly string[];
}

/**
 * Chunks one sample and returns the rows that it completes. `regions` are its packed annotations, if any. Throws
 * BadSample.
 */
export interface ChunkSample {
  (id: string, bytes: Uint8Array, regions?: Uint8Array): readonly ChunkedRow[];
  /** Flushes the partially filled rows at the end of a split. Absent if no rows are buffered. */
  rest?(): readonly ChunkedRow[];
}

export interface ChunkedRow {
  readonly id: string;
  readonly bytes: Uint8Array;
  /** The row's packed annotations, if the task has any. */
  readonly regions?: Uint8Array;
}

/** A sample whose bytes are loaded on demand. */
export interface UnreadSample {
  readonly id: string;
  readonly timeRange?: TimeRange | undefined;
  read(): Promise<Uint8Array>;
}

export interface Thumbnail {
  readonly jpeg: Uint8Array;
  readonly width: number;
  readonly height: number;
}

/** Finds near-duplicates, such as an image and a downscaled copy. */
export interface Fingerprints<Print = unknown> {
  /** Returns a sample's fingerprint, or null if it would match too many others. Throws for undecodable bytes. */
  of(bytes: Uint8Array, timeRange?: TimeRange): Promise<Print | null>;
  /** Returns the similarity of two samples (1 if identical), or null if they are not near-duplicates. */
  likeness(one: Print, other: Print): number | null;
}

export interface TokenizerFiles {
  /** Path of tokenizer.json. */
  readonly tokenizer: string;
  /** Path of tokenizer_config.json. */
  readonly config: string;
  /** The end-of-text (EOS) token ID from the model's config, if it has one. */
  readonly endId?: number | undefined;
  /** The stop token IDs from a chat model's files; absent for other models. */
  readonly answerEnds?: readonly number[] | undefined;
}

/** One resolved data augmentation. The task's modality defines its other fields. */
export interface Variation {
  readonly kind: string;
}
