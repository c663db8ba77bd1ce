// Fields of protobuf messages that hold constants. A message is a list of pieces, which are written one after the
// other, so that hundreds of megabytes of weights are never copied into it.

import { open } from 'node:fs/promises';
import protobuf from 'protobufjs';

export type Pieces = readonly Uint8Array[];

/** Most bytes of weights in a file whose messages are protobuf's; something is left for what is not weights. */
export const protobufBytesMax = 2 ** 31 - 2 ** 24;

const lengthDelimited = 2;

/** A field of a message, bytes or another message, by its number. */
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
