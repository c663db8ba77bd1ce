// A language model that keeps what reads its last text, for the next one: making that takes as long as writing some
// words. In conversations it also keeps what it has read, so that a turn costs its own tokens and not all earlier ones.

import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { EngineModel, Generator } from '../engine/engine.ts';

/** Texts have room for a power of two of tokens, so that one of nearly the same length finds what it needs. */
const placesMin = 128;
/**
 * Each token pays for all the room, and most answers end long before they have to. So a conversation gets this much,
 * and twice as much whenever it is full; then it is read once more.
 */
const talkPlacesMin = 512;
/** A conversation takes over the reader of a longer one that has up to so many times the room that it needs. */
const spareFactorMax = 4;

export interface KeepingModel extends EngineModel {
  /** How many tokens at the beginning of the last text did not have to be read. */
  spared(): number;
}

interface Kept {
  readonly places: number;
  readonly reader: Generator;
  /** The tokens that it has read. */
  known: readonly number[];
}

/**
 * Returns the model, of which one generator may be open at a time. With `isTalking` the last digits of its logits
 * depend on what it has read before, because tokens that are read one by one are computed otherwise than many at once.
 */
export function withKeptReader(model: EngineModel, { isTalking }: { readonly isTalking: boolean }): KeepingModel {
  let kept: Kept | null = null;
  let spared = 0;
  const keptFor = (tokens: number): Kept => {
    let places = isTalking ? talkPlacesMin : placesMin;
    while (places < tokens) places *= 2;
    places = Math.min(places, textPlaces(model.graph));
    if (kept && kept.places >= places && kept.places <= places * (isTalking ? spareFactorMax : 1)) return kept;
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
          const now = keptFor(isTalking ? text.length : places);
          // The last token is always read, for its logits.
          const common = isTalking ? commonLength(now.known, text.slice(0, -1)) : before.length;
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
