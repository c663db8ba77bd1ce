// Encodes large protobuf fields. A message is a list of buffers that are written in sequence, so hundreds of megabytes
// of weights are never copied.

import { open } from 'node:fs/promises';
import protobuf from 'protobufjs';

export type Pieces = readonly Uint8Array[];

/** Maximum weight bytes in a protobuf file: the 2 GiB limit minus room for the rest of the model. */
export const protobufBytesMax = 2 ** 31 - 2 ** 24;

const lengthDelimited = 2;

/** Encodes a length-delimited field (bytes or a nested message) with this field number. */
export function largeField(number: number, content: Pieces): Pieces {
  const length = content.reduce((sum, piece) => sum + piece.length, 0);
  return [protobuf.Writer.create().uint32((number << 3) | lengthDelimited).uint32(length).finish(), ...content]; // biome-ignore format: a line
}

/** Writes a new file. */
export async function writePieces(file: string, pieces: Iterable<Uint8Array>): Promise<void> {
  const handle = await open(file, 'wx');
  try {
    for (const piece of pieces) await handle.writeFile(piece);
  } finally {
    await handle.close();
  }
}
