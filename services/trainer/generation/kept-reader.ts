// Reuses a language model's generator between requests, because compiling it takes as long as generating several words.
// In chat, the KV cache is reused too (prefix caching), so a turn processes only its own tokens.

import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { EngineModel, Generator } from '../engine/engine.ts';

/** Cache capacities are powers of two, so that requests of similar length can share a generator. */
const placesMin = 128;
/**
 * Initial capacity for chat. The cost per token grows with the capacity, and most answers end well before their limit.
 * When the cache is full, its capacity doubles and the conversation is processed again.
 */
const talkPlacesMin = 512;
/** A conversation reuses an existing generator with up to this many times the capacity that it needs. */
const spareFactorMax = 4;

export interface KeepingModel extends EngineModel {
  /** Number of leading tokens of the last prompt that were served from the KV cache. */
  spared(): number;
}

interface Kept {
  readonly places: number;
  readonly reader: Generator;
  /** The tokens in its KV cache. */
  known: readonly number[];
}

/**
 * Wraps the model; only one generator may be open at a time. With `isChat`, the last digits of the logits depend on
 * earlier requests, because single-token decoding and chunked prefill round differently.
 */
export function withKeptReader(model: EngineModel, { isChat }: { readonly isChat: boolean }): KeepingModel {
  let kept: Kept | null = null;
  let spared = 0;
  const keptFor = (tokens: number): Kept => {
    let places = isChat ? talkPlacesMin : placesMin;
    while (places < tokens) places *= 2;
    places = Math.min(places, textPlaces(model.graph));
    if (kept && kept.places >= places && kept.places <= places * (isChat ? spareFactorMax : 1)) return kept;
    kept?.reader.dispose();
    kept = { places, reader: model.generator({ places }), known: [] };
    return kept;
  };
  return {
    ...model,
    spared: () => spared,
    generator({ places }) {
      let before: readonly number[] = [];
      return {
        read(tokens) {
          const text = [...before, ...tokens];
          const now = keptFor(isChat ? text.length : places);
          // The last token is always read, for its logits.
          const common = isChat ? commonLength(now.known, text.slice(0, -1)) : before.length;
          if (before.length === 0) spared = common;
          now.reader.restart(common);
          now.known = text.slice(0, common);
          const logits = now.reader.read(text.slice(common));
          now.known = text;
          before = text;
          return logits;
        },
        restart(common = 0) {
          before = before.slice(0, common);
        },
        dispose: () => undefined,
      };
    },
  };
}

function commonLength(one: readonly number[], other: readonly number[]): number {
  const first = one.findIndex((token, place) => token !== other[place]);
  return first < 0 ? one.length : first;
}
