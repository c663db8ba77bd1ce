// Reuses a language model's generator between requests, because compiling it takes as long as generating several words.
// In chat, the KV cache is reused too (prefix caching), so a turn processes only its own tokens.

import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import type { EngineModel, Generator } from '../engine.ts';

/** Cache capacities are powers of two, so that requests of similar length can share a generator. */
const capacityMin = 128;
/**
 * Initial capacity for chat. The cost per token grows with the capacity, and most answers end well before their limit.
 * When the cache is full, its capacity doubles and the conversation is processed again.
 */
const chatCapacityMin = 512;
/** A conversation reuses an existing generator with up to this many times the capacity that it needs. */
const spareFactorMax = 4;

export interface KvCachedModel extends EngineModel {
  /** Number of leading tokens of the last prompt that were served from the KV cache. */
  cachedTokens(): number;
}

interface CachedGenerator {
  readonly sequenceLength: number;
  readonly generator: Generator;
  /** The tokens in its KV cache. */
  known: readonly number[];
}

/**
 * Wraps the model; only one generator may be open at a time. With `isChat`, the last digits of the logits depend on
 * earlier requests, because single-token decoding and chunked prefill round differently.
 */
export function withKvCache(model: EngineModel, { isChat }: { readonly isChat: boolean }): KvCachedModel {
  let cached: CachedGenerator | null = null;
  let cachedTokens = 0;
  const generatorFor = (tokens: number): CachedGenerator => {
    let sequenceLength = isChat ? chatCapacityMin : capacityMin;
    while (sequenceLength < tokens) sequenceLength *= 2;
    sequenceLength = Math.min(sequenceLength, contextLengthOf(model.graph));
    if (
      cached &&
      cached.sequenceLength >= sequenceLength &&
      cached.sequenceLength <= sequenceLength * (isChat ? spareFactorMax : 1)
    )
      return cached;
    cached?.generator.dispose();
    cached = { sequenceLength, generator: model.generator({ sequenceLength }), known: [] };
    return cached;
  };
  return {
    ...model,
    cachedTokens: () => cachedTokens,
    generator({ sequenceLength }) {
      let previousTokens: readonly number[] = [];
      return {
        read(tokens) {
          const sequence = [...previousTokens, ...tokens];
          const current = generatorFor(isChat ? sequence.length : sequenceLength);
          // The last token is always read, for its logits.
          const common = isChat ? commonPrefixLength(current.known, sequence.slice(0, -1)) : previousTokens.length;
          if (previousTokens.length === 0) cachedTokens = common;
          current.generator.restart(common);
          current.known = sequence.slice(0, common);
          const logits = current.generator.read(sequence.slice(common));
          current.known = sequence;
          previousTokens = sequence;
          return logits;
        },
        restart(common = 0) {
          previousTokens = previousTokens.slice(0, common);
        },
        dispose: () => undefined,
      };
    },
  };
}

function commonPrefixLength(one: readonly number[], other: readonly number[]): number {
  const first = one.findIndex((token, position) => token !== other[position]);
  return first < 0 ? one.length : first;
}
