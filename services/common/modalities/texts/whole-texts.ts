// Reads texts for a finished network, which has places for longer ones than most of those that it was trained on were.
// Short texts become the rows of training, and longer ones rows of up to all places: padding costs as much as words.

import type { Graph } from '../../model/graph.ts';
import { textPlaces, withTokens } from '../../model/text-places.ts';
import type { Sample, WholeReader, WholeRow } from '../modality.ts';
import { pairRow } from './pair-rows.ts';
import { readText } from './read-text.ts';
import { rowsOfWords, type WordEncoder } from './tag-words.ts';
import { longestRow, type TextSettings } from './text-settings.ts';
import { rowReader, tokensInput } from './token-rows.ts';
import { openTokenizer, rowOf } from './tokenize.ts';

/** How many tokens of a text a finished network sees. `tokens`: those of a row in training. */
export function tokensSeen(tokens: number, graph: Graph): number {
  const most = Math.min(textPlaces(graph), longestRow);
  return most > tokens && withTokens(graph, most) ? most : tokens;
}

interface Encoded {
  /** The text's tokens, as many as the network sees. */
  readonly ids: readonly number[];
  /** How many the whole text has. */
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

/** Cuts a text off as transformers does: the tokens that end every text, if there are any, still end it. */
function cutTo(seen: number, ids: readonly number[], end: readonly number[]): readonly number[] {
  if (ids.length <= seen) return ids;
  const isEnded = end.every((id, i) => id === ids[ids.length - end.length + i]);
  return isEnded ? [...ids.slice(0, seen - end.length), ...end] : ids.slice(0, seen);
}

/** The tokens of a text's words; a text that is too long ends behind a whole word. */
function wordsSeen(text: string, seen: number, encoder: WordEncoder): Encoded {
  const rows = rowsOfWords(text, seen, encoder).map(({ ids }) => [...ids].filter((id) => id >= 0));
  const [ids = []] = rows;
  const around = encoder.ends.flat().length;
  return { ids, tokens: rows.reduce((sum, row) => sum + row.length - around, around) };
}
