// Runs a trained model on samples and applies the task's postprocessing. Shared by `thaw predict` and `thaw serve`.

import { timeText } from '@thaw/common/text/number-text.ts';
import { blockSize, blockSizeOf, withGpuBlocks } from '@thaw/graph/block-size.ts';
import { textsPerBatch } from '@thaw/graph/length-buckets.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { CutText } from '@thaw/tasks/modalities/modality.ts';
import type { FormattedPrediction, PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import type { SampleAccess } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { UndecodedRange } from '../process/messages.ts';
import type { Localizer } from './localizer.ts';
import { computeOutputs, type InputSample, type Predicting, windowContext } from './model-inputs.ts';
import { timelineOf, withTimeline, withUnknown } from './timeline.ts';
import { identityPlacement, wordContext } from './word-context.ts';

export interface Answering {
  readonly result: TrainedModel;
  readonly inference: Predicting;
  /** Maps outputs to image or video coordinates. Null for models with one prediction per sample. */
  readonly regions: Localizer | null;
  readonly access?: SampleAccess;
}

/** Returns the postprocessing context of a model with thresholds, or undefined for other models. */
function thresholdContext({ graph, thresholds, confidenceThreshold }: TrainedModel): PredictionContext | undefined {
  if (!thresholds && confidenceThreshold === undefined) return undefined;
  const placed = { size: identityPlacement, placement: identityPlacement };
  return { ...modelOutput(graph), ...placed, thresholds, scoreMin: confidenceThreshold };
}

export type SamplePrediction =
  | {
      readonly sample: InputSample;
      /** Includes a `cut` field if the text was truncated, and `undecoded` if the video is damaged. */
      readonly prediction: FormattedPrediction;
      readonly outputs: Float32Array;
      /** The context that postprocessing used, such as the image size or the words of a text. */
      readonly seen?: PredictionContext;
      readonly cut?: CutText | undefined;
      readonly undecoded?: readonly UndecodedRange[] | undefined;
    }
  /** The sample is unreadable. The reason is printed after its name. */
  | { readonly sample: InputSample; readonly prediction: null; readonly reason: string };

/** A long video's prediction is yielded as soon as it is ready. Texts need large requests to fill their buckets. */
export function inputsPerRequest({ task, graph }: TrainedModel, { engineClass }: Predicting): number {
  const { windows, canBeInline } = modalityOf(task);
  const gpuBlock = engineClass?.device === 'GPU' ? blockSizeOf(withGpuBlocks(graph)) : 0;
  return windows ? 1 : Math.max(canBeInline ? textsPerBatch : blockSize, gpuBlock);
}

/** Yields the predictions in sample order. */
export async function* predictSamples(
  samples: readonly InputSample[],
  { result, inference, regions, access }: Answering,
  onProgress: (done: number, total: number) => void = () => undefined,
): AsyncGenerator<SamplePrediction> {
  const { predictions: rule } = objectiveOf(result.task);
  for await (const found of computeOutputs(samples, inference, onProgress, inputsPerRequest(result, inference))) {
    const { sample, reason, cut, undecoded } = found;
    const { name, windows } = sample;
    const timeline = found.timeline && timelineOf(found.timeline, result);
    const outputs = timeline?.outputs ?? found.outputs;
    if (!outputs) {
      yield { sample, prediction: null, reason };
      continue;
    }
    const seen = windows
      ? windowContext(result, windows)
      : ((await regions?.seen(sample, outputs)) ??
        (await wordContext(result, sample, access)) ??
        thresholdContext(result));
    const formatted = rule.format(name, outputs, result.labels, seen);
    const ofClip = found.isBlank ? withUnknown(formatted, true) : formatted;
    const prediction = timeline ? withTimeline(formatted, timeline) : ofClip;
    const fields = { ...prediction.fields, ...(cut && { cut }), ...(undecoded && { undecoded }) };
    yield { sample, prediction: { ...prediction, fields }, outputs, ...(seen && { seen }), cut, undecoded };
  }
}

/** Returns a warning line for each time range of a video that could not be decoded. */
export function undecodedWarnings(name: string, ranges: readonly UndecodedRange[] = []): string {
  const lines = ranges.map(({ start, end, reason, concealed }) => {
    const effect = concealed ? 'predictions there are from damaged frames' : 'actions there are missed';
    const found = `${name} cannot be decoded from ${timeText(start)} to ${timeText(end)}`;
    return `warning: ${plainText(`${found}, so ${effect}: ${reason}`)}\n`;
  });
  return lines.join('');
}
