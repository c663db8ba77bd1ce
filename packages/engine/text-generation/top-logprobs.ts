// Computes a language model's top-k log probabilities at each position of an answer that another program generated.

import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import type { EngineModel } from '../engine.ts';

/** Tokens with the natural logarithms of their probabilities, the likeliest first. */
export type TopLogprobs = readonly (readonly [token: number, logProbability: number])[];

export interface GeneratedAnswer {
  readonly question: readonly number[];
  /** The answer's tokens. The question and the answer together must fit in the context length. */
  readonly answer: readonly number[];
  /** Number of tokens to list per position. */
  readonly listed: number;
}

/** Returns one list per answer token, conditioned on all preceding tokens. */
export function topLogprobs(model: EngineModel, { question, answer, listed }: GeneratedAnswer): TopLogprobs[] {
  const generator = model.generator({
    sequenceLength: Math.min(contextLengthOf(model.graph), question.length + answer.length),
  });
  try {
    return answer.map((_, i) => topLogprobsOf(generator.read(i === 0 ? question : answer.slice(i - 1, i)), listed)); // biome-ignore format: one line of thought
  } finally {
    generator.dispose();
  }
}

/** Ties are ordered by token ID, as in sampleToken(). */
function topLogprobsOf(logits: Float32Array, listed: number): TopLogprobs {
  const sorted = logits.toSorted();
  const [cutoffLogit = 0, maxLogit = 0] = [sorted.at(-Math.min(listed, sorted.length)), sorted.at(-1)];
  const logSumExp = maxLogit + Math.log(logits.reduce((sum, logit) => sum + Math.exp(logit - maxLogit), 0));
  const found: [number, number][] = [];
  for (const [token, logit] of logits.entries()) if (logit >= cutoffLogit) found.push([token, logit - logSumExp]);
  return found.sort((a, b) => b[1] - a[1]).slice(0, listed);
}
