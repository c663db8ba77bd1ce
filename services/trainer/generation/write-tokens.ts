// The token-by-token generation loop of a language model.

import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { EngineModel, Generator as Reader } from '../engine/engine.ts';
import { type Choice, chooseToken } from './choose-token.ts';

export interface Writing extends Choice {
  /** Number of tokens to generate. */
  readonly tokens: number;
  readonly stream: RandomStream;
}

/**
 * Generates tokens with the current weights. `given` is the prompt: at least one token, and shorter than the context
 * length. The caller stops generation by ending the iteration. Throws ModelInvalid if the model is not a language
 * model.
 */
export function* writeTokens(model: EngineModel, given: readonly number[], writing: Writing): Generator<number> {
  const places = Math.min(textPlaces(model.graph), given.length + writing.tokens);
  const reader = model.generator({ places });
  try {
    const read = readingOn(reader, places);
    let logits = read(given);
    for (let left = writing.tokens; left > 0; left--) {
      const token = chooseToken(logits, writing, writing.stream);
      yield token;
      if (left > 1) logits = read([token]);
    }
  } finally {
    reader.dispose();
  }
}

/** Feeds tokens to the generator. When the context is full, it restarts with the last half of the tokens. */
function readingOn(reader: Reader, places: number): (tokens: readonly number[]) => Float32Array {
  let known: readonly number[] = [];
  return (tokens) => {
    const isFull = known.length + tokens.length > places;
    if (isFull) reader.restart();
    const reading = isFull ? [...known.slice(-Math.floor(places / 2)), ...tokens] : tokens;
    known = isFull ? reading : [...known, ...tokens];
    return reader.read(reading);
  };
}
