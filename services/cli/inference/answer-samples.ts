// What a finished model says about samples: the network's numbers, made answers by the task's own rule. `thaw predict`
// and `thaw serve` share it.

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
  /** Places in pictures and videos; null for a model that answers once for each sample. */
  readonly regions: FoundRegions | null;
}

/** What a model that tells of several labels needs for its answer; undefined for others. */
function seenThresholds({ graph, thresholds }: Result): Seen | undefined {
  return thresholds && { ...networkOutput(graph), size: unmoved, placement: unmoved, thresholds };
}

export type SampleAnswer =
  | {
      readonly sample: AskedSample;
      /** The field `cut` is added for a text that is longer than the network sees. */
      readonly answer: Answer;
      readonly outputs: Float32Array;
      readonly seen?: Seen;
      readonly cut?: CutText | undefined;
    }
  /** The sample cannot be read; the reason goes on after its name. */
  | { readonly sample: AskedSample; readonly answer: null; readonly reason: string };

/** Answers to the samples in their order. */
export async function* answerSamples(
  samples: readonly AskedSample[],
  { result, inference, regions }: Answering,
  tell: (done: number, total: number) => void = () => undefined,
): AsyncGenerator<SampleAnswer> {
  const { answers: rule } = objectiveOf(result.task);
  // Each long video is answered as soon as it was seen.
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
