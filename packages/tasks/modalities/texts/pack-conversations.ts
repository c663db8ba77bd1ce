// Sequence packing for conversations. Short conversations share a sequence, separated by a padding position from which
// the attention mask is derived. Each sequence carries a loss mask.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ChunkedRow, ChunkSample } from '../modality.ts';
import type { Turn } from './conversation.ts';
import { type ChatTokenizer, type EncodedConversation, encodeConversation } from './encode-conversation.ts';
import { readText } from './read-text.ts';

export interface PackingOptions extends ChatTokenizer {
  /** The sequence length. */
  readonly tokens: number;
  /** Whether several conversations may be packed into one sequence. */
  readonly areShared: boolean;
  /** Counters that the packer increments, for packingWarnings(). */
  readonly counted: PackingCounts;
}

export interface PackingCounts {
  /** The number of truncated conversations. */
  cutOff: number;
  /** Conversations whose first answer starts beyond the sequence length. */
  unanswered: number;
}

/**
 * Maximum number of open sequences. More give denser packing, but move conversations further from their dataset order.
 */
const openSequencesMax = 32;

/** A partially filled sequence that can still receive conversations. */
interface OpenSequence {
  readonly ids: Int32Array;
  /** The loss mask: 1 for each token that is a training target. */
  readonly learned: Uint8Array;
  /** The sample IDs of the packed conversations. */
  readonly names: string[];
  /** The number of filled positions, including separators. */
  used: number;
}

/** Reads the turns of a sample. */
export function turnsOfSample(bytes: Uint8Array): readonly Turn[] {
  return JSON.parse(readText(bytes)) as readonly Turn[];
}

export function conversationPacker({ tokens, areShared, counted, ...tokenizer }: PackingOptions): ChunkSample {
  const open: OpenSequence[] = [];
  const cut: ChunkSample = (id, bytes) => {
    return encodeConversation(turnsOfSample(bytes), tokenizer, id).flatMap((encoded) => {
      if (!encoded.learned.slice(0, tokens).includes(true)) {
        counted.unanswered += 1;
        return [];
      }
      if (encoded.ids.length > tokens) counted.cutOff += 1;
      return packBestFit(open, { id, encoded, tokens }, areShared ? openSequencesMax : 0);
    });
  };
  return Object.assign(cut, { rest: () => open.splice(0).map(closed) });
}

interface PackingItem {
  readonly id: string;
  readonly encoded: EncodedConversation;
  readonly tokens: number;
}

/**
 * Best-fit packing: adds a conversation to the fullest sequence that has room. Returns any sequence that this closes.
 */
function packBestFit(open: OpenSequence[], { id, encoded, tokens }: PackingItem, rowsMax: number): ChunkedRow[] {
  const length = Math.min(encoded.ids.length, tokens);
  const fitting = open.filter(({ used }) => used + 1 + length <= tokens).sort((a, b) => b.used - a.used);
  const row = fitting[0] ?? {
    ids: new Int32Array(tokens).fill(-1),
    learned: new Uint8Array(tokens),
    names: [],
    used: -1,
  };
  if (!fitting[0]) open.push(row);
  const start = row.used + 1;
  row.ids.set(encoded.ids.slice(0, length), start);
  row.learned.set(encoded.learned.slice(0, length).map(Number), start);
  row.used = start + length;
  row.names.push(id);
  if (open.length <= rowsMax) return [];
  const fullest = open.reduce((best, one, at) => (one.used > (open[best] as OpenSequence).used ? at : best), 0);
  return open.splice(fullest, 1).map(closed);
}

function closed({ ids, learned, names }: OpenSequence): ChunkedRow {
  const [first = '', ...others] = names;
  const mask = { kind: 'mask', width: ids.length, height: 1, classes: learned } as const;
  return {
    id: others.length === 0 ? first : `${first} and ${others.length} more`,
    bytes: viewBytes(ids),
    regions: packAnnotations({ kind: 'mask', width: ids.length, height: 1, mask }),
  };
}

/** Returns warnings about conversations that exceed the sequence length. */
export function packingWarnings({ cutOff, unanswered }: PackingCounts, tokens: number): string[] {
  const cut = `${plural(cutOff, 'conversation')} ${cutOff === 1 ? 'is' : 'are'} truncated to ${tokens} tokens`;
  const skippedNote = `${plural(unanswered, 'conversation')} ${unanswered === 1 ? 'is' : 'are'} skipped, because the answer starts after the first ${tokens} tokens`;
  const remedy = '; increase model.input.tokens';
  return [...(cutOff > 0 ? [cut + remedy] : []), ...(unanswered > 0 ? [skippedNote + remedy] : [])];
}
