// Reads tokenized sequences and converts them to model input.

import { bucketLength } from '@thaw/graph/length-buckets.ts';
import type { RowReader, ToInput } from '../modality.ts';
import type { TextSettings } from './text-settings.ts';

type Length = Pick<TextSettings, 'tokens'>;

/** A token ID is an int32, and -1 is padding. */
export const tokenBytes = 4;

/** Converts rows of int32 token IDs to a float32 tensor of shape [samples, tokens]. */
export function tokensInput({ tokens }: Length): ToInput {
  return (ops, rows) => {
    const numbers = new Int32Array(rows.buffer, rows.byteOffset, rows.length / tokenBytes);
    return ops.tensor2d(Float32Array.from(numbers), [numbers.length / tokens, tokens]);
  };
}

export function sequenceReader({ tokens }: Length): RowReader {
  return {
    key: JSON.stringify(['rows', tokens]),
    rowBytes: tokenBytes * tokens,
    // Sequences are small, and concurrent reads of their file share a handle.
    atOnce: 64,
    async read(sample) {
      const bytes = sample.bytes as Uint8Array;
      if (bytes.length >= tokenBytes * tokens) return bytes;
      const padded = new Uint8Array(tokenBytes * tokens).fill(0xff);
      padded.set(bytes);
      return padded;
    },
  };
}

/** Removes the padding of a sequence beyond the length of its bucket. */
export function trimmedToBucket(row: Uint8Array): Uint8Array {
  const ids = new Int32Array(row.buffer, row.byteOffset, row.length / tokenBytes);
  return row.subarray(0, tokenBytes * bucketLength(ids.findLastIndex((id) => id >= 0) + 1, ids.length));
}
