// Runs a trained model on files, outside a job. It uses the job's decoding, executor and batch shape, so on a CPU
// outputs are bitwise identical to those of evaluation during training, except for the last digits of a text that is
// shorter than the training length. There is no augmentation or dropout.

import { createEngine } from '@thaw/engine/create-engine.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import { predictWindows } from '@thaw/engine/sliding-windows.ts';
import { withKvCache } from '@thaw/engine/text-generation/kv-cache.ts';
import { type GeneratedAnswer, type TopLogprobs, topLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import { textsPerBatch } from '@thaw/graph/length-buckets.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { FullLengthRow, Windowing } from '@thaw/tasks/modalities/modality.ts';
import { framingsOf, meanOutputs } from '@thaw/tasks/modalities/test-views.ts';
import { atTemperature } from '@thaw/tasks/objectives/classification/temperature.ts';
import { isBlank } from '@thaw/tasks/objectives/classification/unknown.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { decodingPool } from './decoding-pool.ts';
import { evaluateSamples } from './evaluate-samples.ts';
import { textGenerator } from './generate-text.ts';
import { predictLongSample } from './long-samples.ts';
import type {
  GeneratedText,
  InferenceModel,
  LabeledSamples,
  Notice,
  Prediction,
  SampleInput,
  TextRequest,
} from './messages.ts';
import { type DecodedView, decodeViews, readViews, withContent } from './read-sample-input.ts';
import { durationRatioMax, predictRecording, windowSecondsOf, windowsOf } from './recordings.ts';
import { openSizedModels, type SizedModel, type SizedModels, withDeviceBlocks } from './sized-models.ts';

/**
 * Candidate batch sizes for low-latency mode, largest first. Each needs its own program, which costs seconds to compile
 * and extra memory. A batch of 32 may halve a small model's time per sample. Large models gain nothing, nor do models
 * for which a single sample fits in the CPU cache.
 */
const batchSizeCandidates = [32, 8];
/** A model counts as large if a single sample takes at least this many milliseconds of CPU time. */
const largeMilliseconds = 15;
/** A batch size is worthwhile if its time per sample is at most this fraction of the unbatched time. */
const batchedTimeRatioMax = 0.85;

export interface ModelRunner {
  readonly engineClass: EngineClass;
  /**
   * Returns predictions in order. Invalid samples are marked as unreadable instead of throwing. `isLowLatency` avoids padding
   * the batch, which changes the last digits.
   */
  predict(
    samples: readonly SampleInput[],
    isLowLatency?: boolean,
    notify?: (notice: Notice) => void,
  ): Promise<Prediction[]>;
  /**
   * Warms up the low-latency mode, since a program's first run takes seconds longer. Returns the preferred batch size.
   */
  prepare(): Promise<number>;
  /** Throws SourceNotFound for an unreadable file, and NonFinite if the model outputs NaN. */
  evaluate(samples: LabeledSamples, notify: (notice: Notice) => void): Promise<Evaluated__Output>;
  /** Returns the top log probabilities at each position of a given answer. */
  likeliest(answer: GeneratedAnswer): TopLogprobs[];
  /** Generates text; `isStopped` cancels it. Throws ModelInvalid if the model is not a language model. */
  generate(request: TextRequest, notify: (notice: Notice) => void, isStopped: () => boolean): Promise<GeneratedText>;
}

interface BatchShape {
  readonly rowBytes: number;
  readonly rows: number;
}

/** `block` may have fewer or shorter rows than the shape. */
type Batch = BatchShape & { readonly block: readonly FullLengthRow[] };

interface WindowOptions extends Pick<LongSamples, 'notify'> {
  /** The low-latency batch sizes; null uses full blocks. */
  readonly sizes: readonly number[] | null;
}

/** Opens a model, once in a process. Throws SetupMissing or EngineUnavailable. */
export async function openModel({ weights, ...given }: InferenceModel): Promise<ModelRunner> {
  const model = withDeviceBlocks(given);
  const { graph, preprocessing: settings, temperature, testViews, task, threads = 1, gpus = 0, isBrief } = model;
  const engine = await createEngine({ kind: model.engine, threads, gpus, isBrief, compileMode: model.compileMode });
  const loaded = engine.loadModel(graph, weights, modalityOf(task).toInput(settings));
  const kvCachedModel = withKvCache(loaded, { isChat: false });
  const models = await openSizedModels(loaded, model);
  const { usual } = models;
  const windowing = modalityOf(task).windows?.(settings);
  const job = { task, model: { preprocessing: settings }, data: { augment: [] }, train: { seed: 0 } };
  const framings = framingsOf(testViews);
  const feedsGpu = gpus > 0 && !modalityOf(task).canBeInline;
  const windowSeconds = windowSecondsOf(model);
  const secondsMax = windowSeconds && durationRatioMax * windowSeconds;
  const enqueue = feedsGpu ? decodingPool({ task, preprocessing: settings, framings, secondsMax }, usual) : null;
  let batchSizes: readonly number[] = [1];
  /** `views` has all views of whole samples. */
  const perSample = <T>(views: readonly T[]): T[][] =>
    Array.from({ length: views.length / framings.length }, (_, i) =>
      views.slice(i * framings.length, (i + 1) * framings.length),
    );
  const predictInWindows = async (sample: SampleInput, end: number, { sizes, notify }: WindowOptions) => {
    const found = await withContent(models, sample, (source, { start } = { start: 0 }) =>
      predictRecording(windowsOf({ start, end }, windowSeconds ?? end), {
        batchSize: usual.blockSize,
        decode: (timeRange) => decodeViews({ opensFiles: true, read: models.read }, { source, timeRange }, framings),
        predict: (batch) =>
          perSample(predict(models, batch.flat(), sizes)).map((views) => meanPrediction(views, temperature)),
        onProgress: (done, total) => notify({ kind: 'progress', phase: 'features', done, total }),
      }),
    );
    return typeof found === 'string' ? ({ kind: 'unreadable', reason: found } as const) : found;
  };
  return {
    engineClass: engine.engineClass,
    async prepare() {
      if (windowing) return prepareLong(usual, windowing);
      const run = (rows: number): void => {
        compute(usual, [], { rowBytes: usual.reader.rowBytes, rows });
      };
      const useful = gpus > 0 ? gpuBatchSizes(run, usual.blockSize) : usefulBatchSizes(run);
      batchSizes = useful.filter((rows) => rows <= usual.blockSize);
      for (const rowBytes of models.coarseSizes.filter((size) => size < usual.reader.rowBytes))
        compute(models.sized(rowBytes), [], { rowBytes, rows: 1 });
      return batchSizes[0] ?? 1;
    },
    async predict(samples, isLowLatency = false, notify = () => undefined) {
      if (windowing) return predictLong(models, windowing, { samples, notify });
      const readBatchSize = models.hasVariableSize ? textsPerBatch : usual.blockSize;
      const viewPredictions: Prediction[] = [];
      const queue = isLowLatency ? undefined : enqueue?.(samples);
      const sizes = isLowLatency ? batchSizes : null;
      const ends: (number | undefined)[] = [];
      for await (const views of readViews(models, samples, { framings, batchSize: readBatchSize, queue, secondsMax })) {
        viewPredictions.push(...predict(models, views, sizes));
        ends.push(...views.map((view) => (typeof view === 'object' && 'end' in view ? view.end : undefined)));
      }
      const predictions = perSample(viewPredictions).map((views) => meanPrediction(views, temperature));
      for (const [i, [end]] of perSample(ends).entries())
        if (end !== undefined)
          predictions[i] = await predictInWindows(samples[i] as SampleInput, end, { sizes, notify });
      return predictions;
    },
    likeliest: (answer) => topLogprobs(kvCachedModel, answer),
    evaluate: (samples, notify) => evaluateSamples(models, samples, { notify, job, views: testViews, gpus }),
    generate: textGenerator(loaded, settings),
  };
}

/** Warms up a model whose head takes several windows at once. Its samples are predicted one at a time. */
export function prepareLong({ program, reader, blockSize }: SizedModel, { count }: Windowing): number {
  const block = program().features(new Uint8Array(blockSize * reader.rowBytes));
  predictWindows(program(), { features: [block.slice(0, block.length / blockSize)], blockSize, count });
  return 1;
}

/** Warms up the low-latency batch sizes of a GPU, where batching always pays and CPU time says nothing about speed. */
function gpuBatchSizes(compute: (rows: number) => void, rowsMax: number): readonly number[] {
  const sizes = [rowsMax, ...batchSizeCandidates.filter((rows) => rows < rowsMax), 1];
  for (const rows of sizes) compute(rows);
  return sizes;
}

/** Measures which low-latency batch sizes speed up the model, and returns them followed by 1. */
export function usefulBatchSizes(compute: (rows: number) => void): readonly number[] {
  const millisecondsPerRow = (rows: number, times: number): number => {
    const milliseconds = Array.from({ length: times }, () => {
      const before = process.cpuUsage();
      compute(rows);
      const { user, system } = process.cpuUsage(before);
      return (user + system) / 1000 / rows;
    });
    // The first run takes seconds longer, so it is never the minimum.
    return Math.min(...milliseconds);
  };
  if (millisecondsPerRow(1, 2) >= largeMilliseconds) return [1];
  const unbatchedMilliseconds = millisecondsPerRow(1, 4);
  return [
    ...batchSizeCandidates.filter((rows) => millisecondsPerRow(rows, 2) <= batchedTimeRatioMax * unbatchedMilliseconds),
    1,
  ];
}

interface LongSamples {
  readonly samples: readonly SampleInput[];
  readonly notify: (notice: Notice) => void;
}

/** Predicts samples that the model processes in temporal windows, one at a time. */
export async function predictLong(
  models: SizedModels,
  windowing: Windowing,
  { samples, notify }: LongSamples,
): Promise<Prediction[]> {
  const predictions: Prediction[] = [];
  for (const sample of samples) {
    const progress = (done: number, total: number): void =>
      notify({ kind: 'progress', phase: 'features', done, total });
    const found = await withContent(models, sample, (content) =>
      predictLongSample(models.usual, windowing, { content, onProgress: progress }),
    );
    predictions.push(
      typeof found === 'string' ? { kind: 'unreadable', reason: found } : { kind: 'predicted', ...found },
    );
  }
  return predictions;
}

/**
 * Computes outputs for views in order, batching views of equal size. `batchSizes` lists the low-latency batch sizes; null
 * uses full blocks.
 */
function predict(
  models: SizedModels,
  views: readonly DecodedView[],
  batchSizes: readonly number[] | null,
): Prediction[] {
  const found = views.map((view) => (typeof view === 'object' && 'end' in view ? 'is too long' : view));
  const outputs = new Map<FullLengthRow, Float32Array>();
  const readable = found.filter((one) => typeof one !== 'string');
  for (const { block, ...shape } of batchSizes
    ? smallBatches(models, readable, batchSizes)
    : blocks(models, readable)) {
    const blockOutputs = compute(models.sized(shape.rowBytes), block, shape);
    for (const [position, row] of block.entries()) outputs.set(row, blockOutputs[position] as Float32Array);
  }
  return found.map((row) => {
    if (typeof row === 'string') return { kind: 'unreadable', reason: row };
    const notes = {
      ...(row.cut && { cut: row.cut }),
      ...(models.readsPixels && isBlank(row.bytes) && { isBlank: true as const }),
    };
    return { kind: 'predicted', outputs: outputs.get(row) as Float32Array, ...notes };
  });
}

/** Averages the predictions for a sample's views. The sample is unreadable if any view is. */
function meanPrediction(viewPredictions: readonly Prediction[], temperature: number): Prediction {
  const unreadable = viewPredictions.find(({ kind }) => kind === 'unreadable');
  if (unreadable) return unreadable;
  const predicted = viewPredictions.filter((one) => one.kind === 'predicted');
  const outputs = calibrated(meanOutputs(predicted.map((one) => one.outputs)), temperature);
  // One view with any detail is enough for a prediction.
  return { ...(predicted.find((one) => !one.isBlank) ?? predicted[0]), kind: 'predicted', outputs };
}

/** Computes the model's outputs for a block, padding it if necessary. The first call takes seconds longer. */
function compute(
  { program, model }: SizedModel,
  block: readonly FullLengthRow[],
  { rowBytes, rows }: BatchShape,
): Float32Array[] {
  const input = new Uint8Array(rows * rowBytes);
  for (const [row, { bytes }] of block.entries())
    input.fill(0xff, row * rowBytes + bytes.length, (row + 1) * rowBytes).set(bytes, row * rowBytes);
  const features = program(rows).features(input);
  if (model.device) {
    const outputs = program(rows).outputs(features);
    const width = outputs.length / rows;
    return block.map((_, row) => outputs.slice(row * width, (row + 1) * width));
  }
  const size = features.length / rows;
  // On a CPU, only the output layer's rounding depends on a sample's position, so it computes one sample at a time.
  // An empty block warms the model up, including that layer.
  const length = Math.max(1, block.length);
  return Array.from({ length }, (_, row) => program(1).outputs(features.subarray(row * size, (row + 1) * size)));
}

/** Applies temperature scaling. A temperature of 1 leaves the probabilities bitwise unchanged. */
function calibrated(probabilities: Float32Array, temperature: number): Float32Array {
  return temperature === 1 ? probabilities : atTemperature(probabilities, temperature);
}

/**
 * Groups decoded samples into batches of equal row size. Each shape of a batch needs its own program. Yields full
 * blocks. Where a last block is not padded, its samples run individually.
 */
function* blocks(models: SizedModels, samples: readonly FullLengthRow[]): Generator<Batch> {
  for (const rowBytes of new Set(samples.map(({ bytes }) => bytes.length))) {
    const { blockSize, padsBlocks } = models.sized(rowBytes);
    const sameSize = samples.filter(({ bytes }) => bytes.length === rowBytes);
    yield* batchesOf(sameSize, { rowBytes, sizes: padsBlocks ? [blockSize] : [blockSize, 1] });
  }
}

/**
 * Yields batches without padding rows, for low latency. `sizes` are the efficient batch sizes at the training size,
 * largest first. A sample that runs alone is padded only to the next coarse size.
 */
function* smallBatches(
  { usual, coarseSizes }: SizedModels,
  samples: readonly FullLengthRow[],
  sizes: readonly number[],
): Generator<Batch> {
  const { rowBytes } = usual.reader;
  const fitting = samples.filter(({ bytes }) => bytes.length <= rowBytes);
  const alone = samples.filter(({ bytes }) => bytes.length > rowBytes);
  for (const batch of batchesOf(fitting, { rowBytes, sizes })) {
    if (batch.rows > 1) yield batch;
    else alone.push(...batch.block);
  }
  for (const sample of alone) {
    const { length } = sample.bytes;
    yield { block: [sample], rows: 1, rowBytes: coarseSizes.find((size) => size >= length) ?? length };
  }
}

function* batchesOf(
  samples: readonly FullLengthRow[],
  { rowBytes, sizes }: { readonly rowBytes: number; readonly sizes: readonly number[] },
): Generator<Batch> {
  for (let start = 0; start < samples.length; ) {
    const rows = sizes.find((size) => size <= samples.length - start) ?? (sizes.at(-1) as number);
    yield { block: samples.slice(start, start + rows), rowBytes, rows };
    start += rows;
  }
}
