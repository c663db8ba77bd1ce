// Reads tokenized sequences and converts them to model input.

import type { RowReader, ToInput } from '../modality.ts';
import type { TextSettings } from './text-settings.ts';

type Length = Pick<TextSettings, 'tokens'>;

/** Converts rows of int32 token IDs to a float32 tensor of shape [samples, tokens]. */
export function tokensInput({ tokens }: Length): ToInput {
  return (ops, rows) => {
    const numbers = new Int32Array(rows.buffer, rows.byteOffset, rows.length / 4);
    return ops.tensor2d(Float32Array.from(numbers), [numbers.length / tokens, tokens]);
  };
}

export function sequenceReader({ tokens }: Length): RowReader {
  return {
    key: JSON.stringify(['rows', tokens]),
    rowBytes: 4 * tokens,
    read: async ({ bytes }) => bytes as Uint8Array,
  };
}
