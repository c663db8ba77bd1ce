// Tells which tokens a language model finds likeliest at each place of an answer that another program has written.

import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { EngineModel } from '../engine/engine.ts';

/** Tokens with the natural logarithms of their probabilities, the likeliest first. */
export type Likeliest = readonly (readonly [token: number, logProbability: number])[];

export interface WrittenAnswer {
  readonly question: readonly number[];
  /** The answer's tokens, which fit into the network behind the question. */
  readonly answer: readonly number[];
  /** How many tokens are listed at each place. */
  readonly listed: number;
}

/** One list for each token of the answer, by all that stands before it. */
export function likeliestTokens(model: EngineModel, { question, answer, listed }: WrittenAnswer): Likeliest[] {
  const reader = model.generator({ places: Math.min(textPlaces(model.graph), question.length + answer.length) });
  try {
    return answer.map((_, place) => likeliestOf(reader.read(place === 0 ? question : answer.slice(place - 1, place)), listed)); // biome-ignore format: one line of thought
  } finally {
    reader.dispose();
  }
}

/** The first of equally likely tokens goes first, as in chooseToken(). */
function likeliestOf(logits: Float32Array, listed: number): Likeliest {
  const sorted = logits.toSorted();
  const [least = 0, most = 0] = [sorted.at(-Math.min(listed, sorted.length)), sorted.at(-1)];
  const total = most + Math.log(logits.reduce((sum, logit) => sum + Math.exp(logit - most), 0));
  const found: [number, number][] = [];
  for (const [token, logit] of logits.entries()) if (logit >= least) found.push([token, logit - total]);
  return found.sort((a, b) => b[1] - a[1]).slice(0, listed);
}
