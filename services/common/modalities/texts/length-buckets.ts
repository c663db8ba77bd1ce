// Length bucketing for inference on texts longer than the training sequence length. Short texts use the training
// length; longer ones use doubling buckets up to the model's maximum, because padding costs as much as real tokens.

import type { Graph } from '../../model/graph.ts';
import { contextLengthOf, withSequenceLength } from '../../model/sequence-length.ts';
import type { FullLengthReader, FullLengthRow, Sample } from '../modality.ts';
import { readText } from './read-text.ts';
import { type WordEncoder, wordSequences } from './tag-words.ts';
import { encodePair } from './text-pairs.ts';
import { sequenceLengthMax, type TextSettings } from './text-settings.ts';
import { sequenceReader, tokensInput } from './token-sequences.ts';
import { openTokenizer, padOrTruncate } from './tokenize.ts';

/** Returns the maximum sequence length for inference. `tokens` is the training sequence length. */
export function inferenceLengthMax(tokens: number, graph: Graph): number {
  const most = Math.min(contextLengthOf(graph), sequenceLengthMax);
  return most > tokens && withSequenceLength(graph, most) ? most : tokens;
}

interface Encoded {
  /** The token IDs after truncation. */
  readonly ids: readonly number[];
  /** The token count before truncation. */
  readonly tokens: number;
}

export async function openFullLengthTexts(settings: TextSettings, graph: Graph): Promise<FullLengthReader | null> {
  const { tokens, tokenizer: files, hasWords, hasPairs, keepsTokens, tokensMax = sequenceLengthMax } = settings;
  const maxLength = Math.min(inferenceLengthMax(tokens, graph), tokensMax);
  if (!files) return null;
  const tokenizer = await openTokenizer(files);
  const encoded = (text: string): Encoded => {
    if (hasWords) return truncateAtWord(text, maxLength, { ...tokenizer, keepsTokens });
    if (hasPairs) {
      const { ids, all } = encodePair(text, maxLength, tokenizer);
      return { ids: [...ids].filter((id) => id >= 0), tokens: all };
    }
    const ids = tokenizer.encode(text);
    return { ids: truncateTo(maxLength, ids, tokenizer.ends[1]), tokens: ids.length };
  };
  const lengths = [tokens];
  for (let length = tokens; length < maxLength; lengths.push(length)) length = Math.min(2 * length, maxLength);
  const read = async ({ bytes }: Sample): Promise<FullLengthRow> => {
    const { ids, tokens: all } = encoded(readText(bytes as Uint8Array));
    const length = lengths.find((one) => one >= ids.length) ?? maxLength;
    const row = new Uint8Array(padOrTruncate(ids, length).buffer);
    return { bytes: row, ...(all > ids.length && { cut: { tokens: all, read: ids.length } }) };
  };
  return {
    read,
    sized(rowBytes) {
      const length = { tokens: rowBytes / 4 };
      return {
        graph: length.tokens === tokens ? graph : (withSequenceLength(graph, length.tokens) as Graph),
        toInput: tokensInput(length),
        reader: { ...sequenceReader(length), read: async (sample) => (await read(sample)).bytes },
      };
    },
  };
}

/** Truncates like transformers, preserving any trailing special tokens. */
function truncateTo(maxLength: number, ids: readonly number[], end: readonly number[]): readonly number[] {
  if (ids.length <= maxLength) return ids;
  const isEnded = end.every((id, i) => id === ids[ids.length - end.length + i]);
  return isEnded ? [...ids.slice(0, maxLength - end.length), ...end] : ids.slice(0, maxLength);
}

/** Tokenizes by word, and truncates at a word boundary. */
function truncateAtWord(text: string, maxLength: number, encoder: WordEncoder): Encoded {
  const rows = wordSequences(text, maxLength, encoder).map(({ ids }) => [...ids].filter((id) => id >= 0));
  const [ids = []] = rows;
  const specialTokenCount = encoder.ends.flat().length;
  return { ids, tokens: rows.reduce((sum, row) => sum + row.length - specialTokenCount, specialTokenCount) };
}
