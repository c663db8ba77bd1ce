// Continues a text with a language model, token by token.

import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { EngineModel, Generator as Reader } from '../engine/engine.ts';
import { type Choice, chooseToken } from './choose-token.ts';

export interface Writing extends Choice {
  /** How many tokens are written. */
  readonly tokens: number;
  readonly stream: RandomStream;
}

/**
 * Writes tokens with the current weights. `given`: the tokens of the text, at least one, and fewer than the network
 * sees. A caller ends the text by taking no more tokens. Throws ModelInvalid for a network that is no language model.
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

/**
 * Reads tokens one after the other. Where the network has no place left, it goes on with the last half of what it has
 * read.
 */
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
