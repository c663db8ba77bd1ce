// Decodes per-token predictions to entity spans with character offsets.

import type { GridSize } from '@thaw/graph/output-spec.ts';
import { entitiesIn, typeName, typeOf } from './bio-tags.ts';
import { decodeTags } from './decode-tags.ts';

/** A word, and the position of the token that carries its prediction. */
export interface Word {
  readonly text: string;
  /** The word's character offset in the text; `end` is exclusive. */
  readonly start: number;
  readonly end: number;
  readonly token: number;
}

export interface PredictedEntity {
  readonly class: string;
  readonly text: string;
  readonly start: number;
  readonly end: number;
  /** The confidence: the mean probability of the predicted tags over the entity's words. */
  readonly score: number;
}

/** Decodes the entities from probabilities of shape [tokens, classes]. */
export function decodeEntities(
  outputs: Float32Array,
  names: readonly string[],
  words: readonly Word[],
  decoding?: GridSize['decoding'],
): PredictedEntity[] {
  const rows = words.map(({ token }) => outputs.subarray(token * names.length, (token + 1) * names.length));
  const best = decodeTags(rows, decoding).map((tag, word) => ({ tag, probability: rows[word]?.[tag] as number }));
  return entitiesIn(best.map(({ tag }) => tag)).map(({ type, start, end }) => {
    const wordTags = best.slice(start, end);
    const [first, last] = [words[start] as Word, words[end - 1] as Word];
    const tag = wordTags.find((one) => typeOf(one.tag) === type)?.tag ?? 0;
    const parts = words.slice(start, end);
    const text = parts
      .map((word, i) => (i > 0 && word.start > (parts[i - 1] as Word).end ? ' ' : '') + word.text)
      .join('');
    return {
      class: typeName(names[tag] as string),
      text,
      start: first.start,
      end: last.end,
      score: wordTags.reduce((sum, { probability }) => sum + probability, 0) / wordTags.length,
    };
  });
}
