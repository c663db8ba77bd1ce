// Turns the classified windows of a long recording into its label and its segments.

import { meanOutputs } from '@thaw/tasks/modalities/test-views.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { argmax } from '@thaw/tasks/objectives/classification/argmax.ts';
import { isUnknown } from '@thaw/tasks/objectives/classification/unknown.ts';
import type { FormattedPrediction } from '@thaw/tasks/objectives/objective.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { ClassifiedWindow } from '../process/messages.ts';

export interface Timeline {
  /** The mean probabilities of the known windows, or of all if none is known. */
  readonly outputs: Float32Array;
  /** Consecutive known windows of one class, with their mean probability. */
  readonly moments: readonly PredictedSegment[];
}

export function timelineOf(
  windows: readonly ClassifiedWindow[],
  { labels, confidenceThreshold = 0 }: Pick<TrainedModel, 'labels' | 'confidenceThreshold'>,
): Timeline {
  const known = windows.filter(
    ({ outputs, isBlank }) => !isBlank && !isUnknown(outputs[argmax(outputs)] as number, confidenceThreshold),
  );
  const runs: { readonly label: number; readonly start: number; end: number; sum: number; count: number }[] = [];
  for (const { start, end, outputs } of known) {
    const [label, last] = [argmax(outputs), runs.at(-1)];
    const score = outputs[label] as number;
    if (last?.label === label && last.end === start)
      Object.assign(last, { end, sum: last.sum + score, count: last.count + 1 });
    else runs.push({ label, start, end, sum: score, count: 1 });
  }
  return {
    outputs: meanOutputs((known.length > 0 ? known : windows).map(({ outputs }) => outputs)),
    moments: runs.map(({ label, start, end, sum, count }) => ({
      class: labels[label] as string,
      score: sum / count,
      start,
      end,
    })),
  };
}

/** A recording is unknown only if all of its windows are. The mean of several classes would be below any threshold. */
export function withTimeline(prediction: FormattedPrediction, { moments }: Timeline): FormattedPrediction {
  const { fields, ...others } = withUnknown(prediction, moments.length === 0);
  return { ...others, fields: { ...fields, moments }, moments };
}

/** Overrides the decision of the threshold. The prediction of a model without one has no such field, and is unchanged. */
export function withUnknown(
  { isUnknown: _, ...prediction }: FormattedPrediction,
  unknown: boolean,
): FormattedPrediction {
  if (!('unknown' in prediction.fields)) return prediction;
  return { ...prediction, fields: { ...prediction.fields, unknown }, ...(unknown && { isUnknown: true }) };
}
