// Prediction queue with dynamic batching: samples that arrive while the model is busy are processed together.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { isSampleLevel } from '@thaw/common/labels/label-kinds.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { createLocalizer, type Localizer } from '../prediction/localizer.ts';
import { type ModelInputs, prepareInputs } from '../prediction/model-inputs.ts';
import { predictSamples } from '../prediction/predict-samples.ts';
import type { Inference } from '../process/inference-process.ts';
import { isWorkerLost, type ModelQueueOptions, openModelQueue, type PendingRequest } from './model-queue.ts';
import type { SentSample, SpooledSample } from './request-samples.ts';

type QueuedSample = SentSample | SpooledSample;

/** A prediction in the format of `thaw predict --json`, or an error. */
export type ServedPrediction = Readonly<Record<string, unknown>> | { readonly error: string };

export interface PredictionQueue {
  /** Returns predictions in sample order. Throws if the worker process dies, and Cancelled once the queue is closed. */
  submit(samples: readonly QueuedSample[]): Promise<readonly ServedPrediction[]>;
  /** Number of samples queued or in progress. */
  waiting(): number;
  /** Why the model is unavailable, or null if it is healthy. */
  unhealthy(): string | null;
  close(): Promise<void>;
}

type PendingPrediction = PendingRequest<readonly QueuedSample[], readonly ServedPrediction[]>;

/** Resolves once the model is loaded. Throws if loading fails. */
export async function openPredictionQueue(options: ModelQueueOptions): Promise<PredictionQueue> {
  const { result } = options;
  let waiting = 0;
  let samplesAtOnce = 1;
  const queue = await openModelQueue<readonly QueuedSample[], readonly ServedPrediction[]>(options, {
    atOnce: 2,
    async warmUp(inference) {
      samplesAtOnce = await inference.prepare();
    },
    serve: (queued, inference, processes) =>
      processBatch(nextBatch(queued, { samplesAtOnce, processes }), { inference, result }),
  });
  return {
    async submit(samples) {
      waiting += samples.length;
      try {
        return await queue.submit(samples);
      } finally {
        waiting -= samples.length;
      }
    },
    waiting: () => waiting,
    unhealthy: queue.unhealthy,
    close: queue.close,
  };
}

interface Work {
  readonly inference: Inference;
  readonly result: TrainedModel;
}

interface BatchLimits {
  /** The model's preferred batch size. */
  readonly samplesAtOnce: number;
  readonly processes: number;
}

/**
 * Takes one worker's fair share of the queued requests, at least one. A larger batch would leave other workers idle.
 */
export function nextBatch<One extends { readonly request: readonly QueuedSample[] }>(
  queued: One[],
  { samplesAtOnce, processes }: BatchLimits,
): One[] {
  const waiting = queued.reduce((sum, { request }) => sum + request.length, 0);
  const samplesMax = Math.min(samplesAtOnce, Math.ceil(waiting / processes));
  let [requests, samples] = [0, 0];
  for (const { request: requestSamples } of queued) {
    if (requests > 0 && samples + requestSamples.length > samplesMax) break;
    requests++;
    samples += requestSamples.length;
  }
  return queued.splice(0, requests);
}

async function processBatch(queued: readonly PendingPrediction[], work: Work): Promise<void> {
  try {
    const predictions = await predictBatch(
      queued.flatMap(({ request }) => request),
      work,
    );
    for (const { request, resolve } of queued) resolve(predictions.splice(0, request.length));
  } catch (thrown) {
    const error = toThawError(thrown);
    for (const { reject } of queued) reject(error);
    if (isWorkerLost(error)) throw error;
  }
}

/** Samples in order, keyed by names that are unique within the batch. */
type NamedSamples = ReadonlyMap<string, QueuedSample>;

async function predictBatch(unnamed: readonly QueuedSample[], work: Work): Promise<ServedPrediction[]> {
  const sent: NamedSamples = new Map(unnamed.map((sample, index) => [String(index), sample]));
  const { result } = work;
  if (isReadOnce(result)) {
    const samples = Array.from(sent, ([name, one]) => ({
      name,
      file: '',
      rows: ['file' in one ? one.file : one.bytes],
    }));
    return predictInOrder(sent, { samples, regions: null, unreadable: [] }, work);
  }
  return withTemporaryFiles(sent, async (files, scratch) => {
    const { preprocessing, ...queued } = await prepareInputs(files, result, scratch);
    const regions = await createLocalizer({ ...result, preprocessing }, {}, scratch);
    return predictInOrder(sent, { ...queued, regions: regions && withScores(regions, sent) }, work);
  });
}

/** Applies each request's own confidence threshold, because a batch may combine several requests. */
function withScores(regions: Localizer, sent: NamedSamples): Localizer {
  return {
    ...regions,
    async seen(file, outputs) {
      const context = await regions.seen(file, outputs);
      return { ...context, scoreMin: sent.get(file.name)?.score ?? context.scoreMin };
    },
  };
}

/**
 * Whether samples can stay in memory. Localization and token tasks reread the sample's file, and videos are opened by
 * path.
 */
function isReadOnce({ task }: TrainedModel): boolean {
  const { labels } = objectiveOf(task);
  return isSampleLevel(labels) && !modalityOf(task).opensFiles;
}

interface PreparedBatch extends Omit<ModelInputs, 'preprocessing'> {
  readonly regions: Localizer | null;
}

async function predictInOrder(
  sent: NamedSamples,
  { samples, regions, unreadable }: PreparedBatch,
  { inference, result }: Work,
): Promise<ServedPrediction[]> {
  const predictions = new Map<string, ServedPrediction>(
    unreadable.map(({ name, reason }) => [name, { error: reason }]),
  );
  const unbatchedInference = { predict: (rows: Parameters<Inference['predict']>[0]) => inference.predict(rows, true) };
  for await (const found of predictSamples(samples, { result, inference: unbatchedInference, regions })) {
    const prediction = found.prediction === null ? { error: found.reason } : found.prediction.fields;
    predictions.set(found.sample.name, prediction);
  }
  return Array.from(sent.keys(), (name) => predictions.get(name) ?? { error: 'has no prediction' });
}

/** Writes the samples that are in memory to temporary files for the duration of `work`. */
async function withTemporaryFiles<T>(
  sent: NamedSamples,
  work: (files: readonly NamedFile[], folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-serve-'));
  try {
    const written = Array.from(sent, async ([name, one]): Promise<NamedFile> => {
      if ('file' in one) return { name, file: one.file };
      const file = path.join(folder, name);
      await writeFile(file, one.bytes);
      return { name, file };
    });
    return await work(await Promise.all(written), folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
