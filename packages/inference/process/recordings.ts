// Classifies a recording, which is a video much longer than the training clips, in consecutive windows of their length.
// Only two batches of windows are in memory at a time.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { meanOutputs } from '@thaw/tasks/modalities/test-views.ts';
import { addRange } from './long-samples.ts';
import type { ClassifiedWindow, InferenceModel, Prediction, UndecodedRange } from './messages.ts';
import { windowBatches } from './window-batches.ts';

/** A video counts as long beyond this multiple of the training clips' duration. */
export const durationRatioMax = 3;

export function classifiesRecordings(task: TaskName): boolean {
  return task === 'videoClassification';
}

/** Undefined if the model never divides a video, because of its task or because the training length is not recorded. */
export function windowSecondsOf({
  task,
  clipSeconds,
}: Pick<InferenceModel, 'task' | 'clipSeconds'>): number | undefined {
  return classifiesRecordings(task) ? clipSeconds : undefined;
}

/** Divides a range into equal windows of about `seconds`, at whole milliseconds. */
export function windowsOf({ start, end }: Required<TimeRange>, seconds: number): Required<TimeRange>[] {
  const count = Math.max(1, Math.round((end - start) / seconds));
  const boundary = (i: number): number => Math.floor(1000 * (start + ((end - start) * i) / count) + 1e-6) / 1000;
  return Array.from({ length: count }, (_, i) => ({ start: boundary(i), end: boundary(i + 1) }));
}

interface WindowModel<Decoded> {
  readonly batchSize: number;
  decode(window: TimeRange): Promise<Decoded>;
  predict(batch: readonly Decoded[]): readonly Prediction[];
  onProgress(done: number, total: number): void;
}

/** The recording is unreadable only if all of its windows are. */
export async function predictRecording<Decoded>(
  ranges: readonly Required<TimeRange>[],
  { batchSize, decode, predict, onProgress }: WindowModel<Decoded>,
): Promise<Prediction> {
  const [windows, undecoded]: [ClassifiedWindow[], UndecodedRange[]] = [[], []];
  const decodeAt = (window: number) => decode(ranges[window] as TimeRange);
  for await (const [first, batch] of windowBatches(ranges.length, batchSize, decodeAt)) {
    for (const [i, found] of predict(batch).entries()) {
      const range = ranges[first + i] as Required<TimeRange>;
      if (found.kind === 'predicted') windows.push({ ...range, outputs: found.outputs, isBlank: found.isBlank });
      else addRange(undecoded, { ...range, reason: found.reason, concealed: false });
    }
    onProgress(first + batch.length, ranges.length);
  }
  if (windows.length === 0) return { kind: 'unreadable', reason: undecoded[0]?.reason ?? '' };
  const outputs = meanOutputs(windows.map((one) => one.outputs));
  return { kind: 'predicted', outputs, timeline: windows, ...(undecoded.length > 0 && { undecoded }) };
}
