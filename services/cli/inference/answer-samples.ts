// Runs a trained model on samples and applies the task's postprocessing. Shared by `thaw predict` and `thaw serve`.

import type { CutText } from '@thaw/common/modalities/modality.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import type { Answer, Seen } from '@thaw/common/objectives/objective.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import type { Inference } from '@thaw/trainer/inference/inference-process.ts';
import { type AskedSample, answersTo, seenWindows } from './asked-rows.ts';
import type { FoundRegions } from './found-regions.ts';
import type { Result } from './open-result.ts';
import { seenWords, unmoved } from './seen-words.ts';

export interface Answering {
  readonly result: Result;
  readonly inference: Pick<Inference, 'predict'>;
  /** Maps outputs to image or video coordinates. Null for models with one prediction per sample. */
  readonly regions: FoundRegions | null;
}

/** Returns the postprocessing context of a multi-label model, or undefined for other models. */
function seenThresholds({ graph, thresholds }: Result): Seen | undefined {
  return thresholds && { ...networkOutput(graph), size: unmoved, placement: unmoved, thresholds };
}

export type SampleAnswer =
  | {
      readonly sample: AskedSample;
      /** Includes a `cut` field if the text was truncated. */
      readonly answer: Answer;
      readonly outputs: Float32Array;
      readonly seen?: Seen;
      readonly cut?: CutText | undefined;
    }
  /** The sample is unreadable. The reason is printed after its name. */
  | { readonly sample: AskedSample; readonly answer: null; readonly reason: string };

/** Yields the predictions in sample order. */
export async function* answerSamples(
  samples: readonly AskedSample[],
  { result, inference, regions }: Answering,
  tell: (done: number, total: number) => void = () => undefined,
): AsyncGenerator<SampleAnswer> {
  const { answers: rule } = objectiveOf(result.task);
  // Yield each long video's prediction as soon as it is ready.
  const atOnce = modalityOf(result.task).windows ? 1 : undefined;
  for await (const { sample, outputs, reason, cut } of answersTo(samples, inference, tell, atOnce)) {
    const { name, windows } = sample;
    if (!outputs) {
      yield { sample, answer: null, reason };
      continue;
    }
    const seen = windows
      ? seenWindows(result, windows)
      : ((await regions?.seen(sample, outputs)) ?? (await seenWords(result, sample)) ?? seenThresholds(result));
    const answer = rule.answer(name, outputs, result.labels, seen);
    const fields = cut ? { ...answer.fields, cut } : answer.fields;
    yield { sample, answer: { ...answer, fields }, outputs, ...(seen && { seen }), cut };
  }
}
