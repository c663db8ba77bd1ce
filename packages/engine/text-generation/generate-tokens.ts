// The token-by-token generation loop of a language model.

import type { RandomStream } from '@thaw/common/random/stream.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import type { EngineModel, Generator as Reader } from '../engine.ts';
import { type SamplingParams, sampleToken } from './sample-token.ts';

export interface GenerateOptions extends SamplingParams {
  /** Number of tokens to generate. */
  readonly tokens: number;
  readonly stream: RandomStream;
}

/**
 * Generates tokens with the current weights. `prompt` must have at least one token and be shorter than the context
 * length. The caller stops generation by ending the iteration. Throws ModelInvalid if the model is not a language
 * model.
 */
export function* generateTokens(
  model: EngineModel,
  prompt: readonly number[],
  options: GenerateOptions,
): Generator<number> {
  const sequenceLength = Math.min(contextLengthOf(model.graph), prompt.length + options.tokens);
  const generator = model.generator({ sequenceLength });
  try {
    const read = withContextShift(generator, sequenceLength);
    let logits = read(prompt);
    for (let left = options.tokens; left > 0; left--) {
      const token = sampleToken(logits, options, options.stream);
      yield token;
      if (left > 1) logits = read([token]);
    }
  } finally {
    generator.dispose();
  }
}

/** Feeds tokens to the generator. When the context is full, it restarts with the last half of the tokens. */
function withContextShift(generator: Reader, sequenceLength: number): (tokens: readonly number[]) => Float32Array {
  let context: readonly number[] = [];
  return (tokens) => {
    const isFull = context.length + tokens.length > sequenceLength;
    if (isFull) generator.restart();
    const inputTokens = isFull ? [...context.slice(-Math.floor(sequenceLength / 2)), ...tokens] : tokens;
    context = isFull ? inputTokens : [...context, ...tokens];
    return generator.read(inputTokens);
  };
}
