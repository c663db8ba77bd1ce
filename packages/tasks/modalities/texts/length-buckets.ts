// Reads texts for inference, also those that are longer than the training sequence length. Each is padded to the length
// of its bucket. A model without `hasBuckets` has no buckets below its training length.

import type { Graph } from '@thaw/graph/graph.ts';
import { bucketLength, bucketOf, supportsBuckets } from '@thaw/graph/length-buckets.ts';
import { contextLengthOf, withSequenceLength } from '@thaw/graph/sequence-length.ts';
import type { FullLengthReader, FullLengthRow, Sample } from '../modality.ts';
import { readText } from './read-text.ts';
import { type WordEncoder, wordSequences } from './tag-words.ts';
import { encodePair } from './text-pairs.ts';
import { sequenceLengthMax, type TextSettings } from './text-settings.ts';
import { sequenceReader, tokenBytes, tokensInput } from './token-sequences.ts';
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
  const { tokens, tokenizer: files, hasWords, hasPairs, tokensMax = sequenceLengthMax } = settings;
  const { keepsTokens, joinsIdentifiers } = settings;
  const maxLength = Math.min(inferenceLengthMax(tokens, graph), tokensMax);
  if (!files) return null;
  const tokenizer = await openTokenizer(files);
  const encoded = (text: string): Encoded => {
    if (hasWords) return truncateAtWord(text, maxLength, { ...tokenizer, keepsTokens, joinsIdentifiers });
    if (hasPairs) {
      const { ids, all } = encodePair(text, maxLength, tokenizer);
      return { ids: [...ids].filter((id) => id >= 0), tokens: all };
    }
    const ids = tokenizer.encode(text);
    return { ids: truncateTo(maxLength, ids, tokenizer.ends[1]), tokens: ids.length };
  };
  const hasBuckets = settings.hasBuckets === true && supportsBuckets(graph);
  const coarse = coarseLengths(hasBuckets ? coarseLengthMin : tokens, { tokens, maxLength });
  const coarseLength = (count: number): number => coarse.find((one) => one >= count) ?? maxLength;
  const read = async ({ bytes }: Sample): Promise<FullLengthRow> => {
    const { ids, tokens: all } = encoded(readText(bytes as Uint8Array));
    const count = ids.length;
    const length = hasBuckets ? bucketLength(count, count > tokens ? maxLength : tokens) : coarseLength(count);
    const row = new Uint8Array(padOrTruncate(ids, length).buffer);
    return { bytes: row, ...(all > count && { cut: { tokens: all, read: count } }) };
  };
  return {
    read,
    coarseSizes: coarse.map((length) => length * tokenBytes),
    sized(rowBytes) {
      const length = { tokens: rowBytes / tokenBytes };
      const bucket = bucketOf(graph, length.tokens);
      return {
        graph: bucket.graph,
        ...(hasBuckets && { blockSize: bucket.blockSize }),
        toInput: tokensInput(length),
        reader: { ...sequenceReader(length), read: async (sample) => (await read(sample)).bytes },
      };
    },
  };
}

const coarseLengthMin = 16;

/** Returns lengths that double from `first` up to the training length, and from there up to the maximum. */
function coarseLengths(first: number, { tokens, maxLength }: { tokens: number; maxLength: number }): number[] {
  let length = Math.min(first, tokens);
  const lengths = [length];
  for (; length < maxLength; lengths.push(length)) length = Math.min(2 * length, length < tokens ? tokens : maxLength);
  return lengths;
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
