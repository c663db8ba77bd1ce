// Prepares the model inputs of each sample for `thaw predict`: the file itself, or sliding windows for a question whose
// context may exceed the sequence length.

import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { ContextWindow } from '@thaw/common/labels/label.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { CutText } from '@thaw/tasks/modalities/modality.ts';
import type { PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import { type NamedFile, sampleInputOf } from '../inputs/named-file.ts';
import { pretokenizedSettings, tokenizeSequences } from '../inputs/tokenize-sequences.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { Inference } from '../process/inference-process.ts';
import type { ClassifiedWindow, Prediction, SampleInput, UndecodedRange } from '../process/messages.ts';
import { identityPlacement } from './word-context.ts';

export interface InputSample extends NamedFile {
  /** The sample's position among the files that prepareInputs() received. */
  readonly index?: number;
  /** The sample's model inputs: one per window of a question's context, otherwise exactly one. */
  readonly rows: readonly SampleInput[];
  /** The windows of a question's context, one per input sequence. */
  readonly windows?: readonly ContextWindow[];
}

export interface ModelInputs {
  readonly samples: readonly InputSample[];
  /** Preprocessing settings for these inputs. */
  readonly preprocessing: object;
  readonly unreadable: readonly { readonly name: string; readonly reason: string }[];
}

/** Returns the preprocessing settings for inputs prepared by prepareInputs. */
export function inputPreprocessing(result: Pick<TrainedModel, 'task' | 'preprocessing'>): object {
  return labelRulesOf(result.task).textLayout === 'question' ? pretokenizedSettings(result) : result.preprocessing;
}

/** Prepares the inputs, writing tokenized sequences to `folder`. */
export async function prepareInputs(
  files: readonly NamedFile[],
  result: TrainedModel,
  folder: string,
): Promise<ModelInputs> {
  if (labelRulesOf(result.task).textLayout !== 'question') {
    // With the spread last, V8 gives all of these objects one shape, which saves memory.
    const samples = files.map((one, index) => ({ index, rows: [sampleInputOf(one)], ...one }));
    return { samples, preprocessing: result.preprocessing, unreadable: [] };
  }
  const data = {
    ids: files.map((_, index) => String(index)),
    files: files.map(({ file }) => file),
    labels: files.map(() => 0),
    pieces: files.flatMap(({ piece }) => piece ?? []),
  };
  const {
    samples: cut,
    preprocessing,
    badSamples,
  } = await tokenizeSequences(data, { result, folder, onProgress: () => {} });
  const found = new Map<string, { rows: SampleInput[]; windows: ContextWindow[] }>();
  for (const [row, id] of cut.ids.entries()) {
    const region = unpackAnnotations(cut.regions?.[row] as Uint8Array);
    const [sample = ''] = id.split('#');
    const sampleInputs = found.get(sample) ?? { rows: [], windows: [] };
    found.set(sample, sampleInputs);
    sampleInputs.rows.push({ file: cut.files[row] as string, ...(cut.pieces?.[row] ?? { offset: 0, bytes: 0 }) });
    if (region.kind === 'answer' && region.window) sampleInputs.windows.push(region.window);
  }
  const nameOf = (id: string): string => (files[Number(id)] as NamedFile).name;
  return {
    samples: Array.from(found, ([id, sampleInputs]) => ({
      ...(files[Number(id)] as NamedFile),
      index: Number(id),
      ...sampleInputs,
    })),
    preprocessing,
    unreadable: badSamples.map(({ id, reason }) => ({ name: nameOf(id), reason: `cannot be read: ${reason}` })),
  };
}

export interface SampleOutputs {
  readonly sample: InputSample;
  /** Concatenated outputs for the sample's inputs; null if any input is unreadable. */
  readonly outputs: Float32Array | null;
  /** Why the sample is unreadable; '' if it has outputs. */
  readonly reason: string;
  /** Set if the sample is a text that was truncated. */
  readonly cut?: CutText | undefined;
  /** Set if parts of a long video could not be decoded. */
  readonly undecoded?: readonly UndecodedRange[];
  readonly isBlank?: true | undefined;
  /** Set for a long recording. */
  readonly timeline?: readonly ClassifiedWindow[];
}

/** Yields model outputs in sample order. `inputsPerRequest` is the number of inputs per request, one block by default. */
export async function* computeOutputs(
  samples: readonly InputSample[],
  inference: Predicting,
  onProgress: (done: number, total: number) => void,
  inputsPerRequest = blockSize,
): AsyncGenerator<SampleOutputs> {
  const rows = samples.flatMap((one) => one.rows);
  const predictions = predictRows(rows, inference, onProgress, inputsPerRequest);
  for (const sample of samples) {
    const outputs: Float32Array[] = [];
    let reason = '';
    let cut: CutText | undefined;
    let undecoded: SampleOutputs['undecoded'];
    let timeline: SampleOutputs['timeline'];
    let isBlank: SampleOutputs['isBlank'];
    for (const _ of sample.rows) {
      const { value: prediction } = await predictions.next();
      if (prediction?.kind === 'predicted') {
        outputs.push(prediction.outputs);
        ({ cut, undecoded, timeline, isBlank } = prediction);
      } else reason = prediction?.reason ?? 'has no prediction';
    }
    const notes = { ...(undecoded && { undecoded }), ...(timeline && { timeline }), ...(isBlank && { isBlank }) };
    yield { sample, outputs: reason === '' ? joined(outputs) : null, reason, cut, ...notes };
  }
}

export type Predicting = Pick<Inference, 'predict'> &
  Partial<Pick<Inference, 'engineClass'>> & {
    /** Set if this many requests can be computed at once. */
    readonly requestsMax?: number;
  };

/** While a GPU computes one request, the samples of the others are decoded. A CPU would gain nothing. */
const gpuRequestsMax = 4;

/** Yields one value for each row, in order. */
async function* predictRows(
  rows: InputSample['rows'],
  inference: Predicting,
  onProgress: (done: number, total: number) => void,
  inputsPerRequest: number,
): AsyncGenerator<Prediction | undefined, undefined> {
  // A long video has a request of its own, which reports its progress.
  const { requestsMax = inference.engineClass?.device === 'GPU' && inputsPerRequest > 1 ? gpuRequestsMax : 1 } =
    inference;
  const requests: ReturnType<Inference['predict']>[] = [];
  for (let [done, sent] = [0, 0]; done < rows.length; done += inputsPerRequest) {
    if (done > 0) onProgress(done, rows.length);
    for (; sent < rows.length && requests.length < requestsMax; sent += inputsPerRequest) {
      const request = inference.predict(rows.slice(sent, sent + inputsPerRequest), false, (notice) => {
        if (notice.kind === 'progress') onProgress(notice.done, notice.total);
      });
      request.catch(() => undefined); // the first failed request in order throws below
      requests.push(request);
    }
    const predictions = await requests.shift();
    for (let index = 0; index < inputsPerRequest; index++) yield predictions?.[index];
  }
}

function joined(parts: readonly Float32Array[]): Float32Array {
  const [first = new Float32Array()] = parts;
  if (parts.length < 2) return first;
  const all = new Float32Array(first.length * parts.length);
  for (const [i, part] of parts.entries()) all.set(part, i * first.length);
  return all;
}

export function windowContext(
  { graph }: Pick<TrainedModel, 'graph'>,
  windows: readonly ContextWindow[],
): PredictionContext {
  return { ...modelOutput(graph), size: identityPlacement, placement: identityPlacement, windows };
}
