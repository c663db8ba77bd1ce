// Length bucketing for inference on texts longer than the training sequence length. Short texts use the training
// length; longer ones use doubling buckets up to the model's maximum, because padding costs as much as real tokens.

import type { Graph } from '../../model/graph.ts';
import { textPlaces, withTokens } from '../../model/text-places.ts';
import type { Sample, WholeReader, WholeRow } from '../modality.ts';
import { pairRow } from './pair-rows.ts';
import { readText } from './read-text.ts';
import { rowsOfWords, type WordEncoder } from './tag-words.ts';
import { longestRow, type TextSettings } from './text-settings.ts';
import { rowReader, tokensInput } from './token-rows.ts';
import { openTokenizer, rowOf } from './tokenize.ts';

/** Returns the maximum sequence length for inference. `tokens` is the training sequence length. */
export function tokensSeen(tokens: number, graph: Graph): number {
  const most = Math.min(textPlaces(graph), longestRow);
  return most > tokens && withTokens(graph, most) ? most : tokens;
}

interface Encoded {
  /** The token IDs after truncation. */
  readonly ids: readonly number[];
  /** The token count before truncation. */
  readonly tokens: number;
}

export async function openWholeTexts(settings: TextSettings, graph: Graph): Promise<WholeReader | null> {
  const { tokens, tokenizer: files, hasWords, hasPairs, keepsTokens, tokensMax = longestRow } = settings;
  const seen = Math.min(tokensSeen(tokens, graph), tokensMax);
  if (!files) return null;
  const tokenizer = await openTokenizer(files);
  const encoded = (text: string): Encoded => {
    if (hasWords) return wordsSeen(text, seen, { ...tokenizer, keepsTokens });
    if (hasPairs) {
      const { ids, all } = pairRow(text, seen, tokenizer);
      return { ids: [...ids].filter((id) => id >= 0), tokens: all };
    }
    const ids = tokenizer.encode(text);
    return { ids: cutTo(seen, ids, tokenizer.ends[1]), tokens: ids.length };
  };
  const lengths = [tokens];
  for (let length = tokens; length < seen; lengths.push(length)) length = Math.min(2 * length, seen);
  const read = async ({ bytes }: Sample): Promise<WholeRow> => {
    const { ids, tokens: all } = encoded(readText(bytes as Uint8Array));
    const length = lengths.find((one) => one >= ids.length) ?? seen;
    const row = new Uint8Array(rowOf(ids, length).buffer);
    return { bytes: row, ...(all > ids.length && { cut: { tokens: all, read: ids.length } }) };
  };
  return {
    read,
    sized(rowBytes) {
      const length = { tokens: rowBytes / 4 };
      return {
        graph: length.tokens === tokens ? graph : (withTokens(graph, length.tokens) as Graph),
        toInput: tokensInput(length),
        reader: { ...rowReader(length), read: async (sample) => (await read(sample)).bytes },
      };
    },
  };
}

/** Truncates like transformers, preserving any trailing special tokens. */
function cutTo(seen: number, ids: readonly number[], end: readonly number[]): readonly number[] {
  if (ids.length <= seen) return ids;
  const isEnded = end.every((id, i) => id === ids[ids.length - end.length + i]);
  return isEnded ? [...ids.slice(0, seen - end.length), ...end] : ids.slice(0, seen);
}

/** Tokenizes by word, and truncates at a word boundary. */
function wordsSeen(text: string, seen: number, encoder: WordEncoder): Encoded {
  const rows = rowsOfWords(text, seen, encoder).map(({ ids }) => [...ids].filter((id) => id >= 0));
  const [ids = []] = rows;
  const around = encoder.ends.flat().length;
  return { ids, tokens: rows.reduce((sum, row) => sum + row.length - around, around) };
}
