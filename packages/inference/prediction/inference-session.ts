// Runs a trained model on a command's samples, for `thaw predict` and `thaw label`. Unreadable samples are reported, and
// the rest are still processed.

import { systemClock } from '@thaw/common/system/clock.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { loggedProgress } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { watchVideoLengths } from '../inputs/long-videos.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { UnreadableSamples } from '../inputs/unreadable-samples.ts';
import { inferenceCompileMode } from '../model/compile-choice.ts';
import { type DeviceChoice, prepareDevice } from '../model/device-choice.ts';
import { threadsOf } from '../model/model-processes.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { Inference } from '../process/inference-process.ts';
import { windowSecondsOf } from '../process/recordings.ts';
import type { Localizer } from './localizer.ts';
import { type Predicting, prepareInputs } from './model-inputs.ts';
import { inputsPerRequest, predictSamples, type SamplePrediction, undecodedWarnings } from './predict-samples.ts';
import { predictionProcesses, withPredictionPool } from './prediction-pool.ts';

export interface InferenceSession {
  readonly result: TrainedModel;
  readonly device: DeviceChoice;
  readonly regions: Localizer | null;
  readonly files: readonly NamedFile[];
  readonly unreadable: UnreadableSamples;
  /** The number of samples that an earlier attempt has finished. */
  readonly resumed?: number;
  /** The number of samples in all attempts and parts, which must all compute in the same way. */
  readonly total?: number;
}

export type PredictedSample = Exclude<SamplePrediction, { readonly prediction: null }>;

export interface PredictionHandler {
  onPrediction(file: NamedFile, predicted: PredictedSample): Promise<void> | void;
  /** Called after the predictions that were computed together. */
  onBatchEnd?(): Promise<void>;
}

/**
 * Up to this many inputs are computed one by one on all CPU cores, as in serving. More are computed in the same blocks
 * as in training, which reproduces the test results exactly on a CPU.
 */
const fewRowsMax = 4;

/** Passes the predictions to `handler` in order. The model is not loaded if no file can be read. */
export async function runInferenceSession(
  context: InferenceContext,
  session: InferenceSession,
  handler: PredictionHandler,
): Promise<void> {
  const { world, scratch, downloads, ending } = context;
  const { result, files, regions, unreadable, resumed, total = files.length } = session;
  const { samples, preprocessing, unreadable: untokenizable } = await prepareInputs(files, result, scratch);
  for (const { name, reason } of untokenizable) unreadable.refuse(name, reason);
  if (samples.length === 0) return;
  const { task, graph, weights, temperature, testViews, loss } = result;
  const { engine, gpus, env } = await prepareDevice(session.device, world);
  downloads.expect(samples);
  await watchVideoLengths(context, samples, result, windowSecondsOf(result) !== undefined);
  const { compile } = session.device;
  const inputs = samples.reduce((sum, { rows }) => sum + rows.length, total - files.length);
  const isUnbatched = !modalityOf(task).windows && inputs <= fewRowsMax && !compile;
  const threads = isUnbatched && gpus === 0 ? threadsOf(0, engine, result) : 1;
  const model = { task, graph, weights, preprocessing, temperature, testViews, loss, engine, gpus, threads };
  const run = { env, stderr: world.stderr, lend: downloads.lend, compile, total, signal: ending };
  const compileMode = await inferenceCompileMode(model, { ...run, samples: samples.flatMap(({ rows }) => rows) });
  const progress = loggedProgress(world.stderr, systemClock, resumed);
  ending.addEventListener('abort', progress.clear);
  // A single long video shows the progress of its windows.
  const onWindows = (done: number, all: number): void => {
    if (total === 1) progress.show('predicted', done, all);
  };
  const work = async (opened: Predicting): Promise<void> => {
    const predict: Inference['predict'] = (rows, _isUnbatched, onNotice) => opened.predict(rows, isUnbatched, onNotice);
    const predicting = { result, inference: { ...opened, predict }, regions, access: downloads };
    const requestInputs = inputsPerRequest(result, opened);
    let done = 0;
    for await (const found of predictSamples(samples, predicting, onWindows)) {
      ending.throwIfAborted();
      const { name, index = 0 } = found.sample;
      if (!found.prediction || found.undecoded) progress.clear();
      if (!found.prediction) unreadable.refuse(name, found.reason);
      else {
        if (found.undecoded) writeText(world.stderr, undecodedWarnings(name, found.undecoded));
        await handler.onPrediction(files[index] as NamedFile, found);
      }
      if (++done % requestInputs !== 0 && done < samples.length) continue;
      await handler.onBatchEnd?.();
      if (done < samples.length) progress.show('predicted', done, samples.length);
    }
  };
  ending.throwIfAborted();
  const mode = { compileMode, isBrief: isUnbatched, isExact: !isUnbatched };
  const lending = { ...model, ...mode, clipSeconds: result.clipSeconds, lend: downloads.lend };
  const processes = gpus > 0 || isUnbatched ? 1 : predictionProcesses(result, samples.length);
  await withPredictionPool({ model: lending, processes, env, ending }, work).finally(progress.clear);
}
