// Relates the pieces in which the compute thread copies a vector from and to a GPU to the chunks in which the vector is
// sent. A chunk can leave once its pieces are written, and a piece can be read once its chunks are summed.

import type { ChunkLocation } from './geometry.ts';

export interface PieceSchedule {
  /** The pieces, in the order in which the chunks need them. */
  readonly order: readonly number[];
  /** For each chunk in send order, how many pieces of `order` it needs. */
  readonly needed: readonly number[];
  /** For each piece, the chunks that overlap it. */
  readonly chunksOf: readonly (readonly ChunkLocation[])[];
}

/** Follows the pieces of one step. */
export class PieceProgress {
  readonly schedule: PieceSchedule;
  /** How many pieces of the order the compute thread has written. */
  written = 0;
  #reduced = 0;

  constructor(schedule: PieceSchedule) {
    this.schedule = schedule;
  }

  /** Whether the chunk at this position of the send order can leave. */
  isWritten(position: number): boolean {
    return this.written >= (this.schedule.needed[position] as number);
  }

  /** Returns the next pieces of the order whose chunks all have their sums. Each is returned once. */
  *takeReduced(hasSum: (chunk: ChunkLocation) => boolean): Generator<number> {
    const { order, chunksOf } = this.schedule;
    while (chunksOf[order[this.#reduced] ?? -1]?.every(hasSum)) yield order[this.#reduced++] as number;
  }
}

/** `pieceEnds` increases, and ends with the vector's length. */
export function pieceSchedule(sendOrder: readonly ChunkLocation[], pieceEnds: readonly number[]): PieceSchedule {
  const order: number[] = [];
  const chunksOf = pieceEnds.map((): ChunkLocation[] => []);
  const needed = sendOrder.map((chunk) => {
    const first = pieceEnds.findIndex((end) => end > chunk.start);
    for (let piece = first; piece === first || (pieceEnds[piece - 1] as number) < chunk.end; piece++) {
      if (chunksOf[piece]?.push(chunk) === 1) order.push(piece);
    }
    return order.length;
  });
  return { order, needed, chunksOf };
}
