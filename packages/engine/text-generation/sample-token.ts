// Samples the next token from the model's logits, with temperature and nucleus (top-p) sampling.

import type { RandomStream } from '@thaw/common/random/stream.ts';

export interface SamplingParams {
  /** Divides the logits; 0 means greedy decoding. */
  readonly temperature: number;
  /** Samples only from the most probable tokens whose cumulative probability reaches this value; 1 keeps all. */
  readonly topP: number;
}

/** The default sampling parameters. */
export const defaultSampling: SamplingParams = { temperature: 0.8, topP: 0.95 };

interface Candidate {
  readonly token: number;
  readonly probability: number;
}

/** Samples a token. Ties are ordered by token ID. */
export function sampleToken(logits: Float32Array, { temperature, topP }: SamplingParams, stream: RandomStream): number {
  let best = 0;
  for (let token = 1; token < logits.length; token++) {
    if ((logits[token] as number) > (logits[best] as number)) best = token;
  }
  if (temperature === 0) return best;
  const maxLogit = logits[best] as number;
  // Iterators over a vocabulary would take a fifth of the time that a small model needs for a token.
  const expLogits = new Float64Array(logits.length);
  let total = 0;
  for (let token = 0; token < logits.length; token++) {
    const expLogit = Math.exp(((logits[token] as number) - maxLogit) / temperature);
    expLogits[token] = expLogit;
    total += expLogit;
  }
  const candidates = nucleus(expLogits, total, topP);
  const cumulativeProbability = candidates.reduce((sum, { probability }) => sum + probability, 0);
  let left = stream.uniform() * cumulativeProbability;
  for (const { token, probability } of candidates) {
    left -= probability;
    if (left < 0) return token;
  }
  return best;
}

/** The most probable tokens that together reach `topP`, the most probable first (Holtzman et al., 2020). */
function nucleus(expLogits: Float64Array, total: number, topP: number): Candidate[] {
  // Tokens below this probability sum to less than 1 - topP, so they can be dropped before sorting.
  const minProbability = (1 - topP) / expLogits.length;
  const candidates: Candidate[] = [];
  for (let token = 0; token < expLogits.length; token++) {
    const probability = (expLogits[token] as number) / total;
    if (probability >= minProbability) candidates.push({ token, probability });
  }
  candidates.sort((a, b) => b.probability - a.probability || a.token - b.token);
  let cumulativeProbability = 0;
  const end = candidates.findIndex(({ probability }) => {
    cumulativeProbability += probability;
    return cumulativeProbability >= topP;
  });
  return end < 0 ? candidates : candidates.slice(0, end + 1);
}
