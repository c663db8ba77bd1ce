// The layout of gradients and training state on a device: one matrix in which every tensor starts a new row and is
// padded with zeros. A row belongs to one tensor, so per-tensor factors broadcast over rows and one kernel processes
// many tensors. Kernels process the matrix in chunks, and it crosses the bus in smaller pieces.

import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';

export const rowElements = 256;

export interface Partitioning {
  readonly chunkRows: number;
  readonly pieceRows: number;
}

/**
 * An update needs a second copy of the chunk that it replaces, so a chunk has at most 256 MiB. Most models have one.
 * A piece has 4 MiB: its copy takes longer than the call, and the network need not wait for more.
 */
const partitioningDefault: Partitioning = { chunkRows: 2 ** 18, pieceRows: 2 ** 12 };

export interface PaddedLayout extends TensorLayout {
  /** The first row of each entry. */
  readonly firstRows: readonly number[];
  /** For each row, the index of its entry. */
  readonly entryOfRow: Int32Array;
  readonly chunks: readonly Chunk[];
  readonly pieces: readonly Piece[];
}

export interface Chunk {
  readonly firstRow: number;
  readonly rows: number;
}

export interface Piece extends Chunk {
  /** The index of the chunk that contains the piece. */
  readonly chunk: number;
}

export function paddedLength(length: number): number {
  return Math.ceil(length / rowElements) * rowElements;
}

export function paddedLayout(layout: TensorLayout, { chunkRows, pieceRows } = partitioningDefault): PaddedLayout {
  const firstRows: number[] = [];
  let rows = 0;
  for (const { length } of layout.entries) {
    firstRows.push(rows);
    rows += paddedLength(length) / rowElements;
  }
  const entryOfRow = new Int32Array(rows);
  for (const [entry, first] of firstRows.entries()) entryOfRow.fill(entry, first, firstRows[entry + 1]);
  const chunks = split({ firstRow: 0, rows }, chunkRows);
  const pieces = chunks.flatMap((rowsOf, chunk) => split(rowsOf, pieceRows).map((piece) => ({ ...piece, chunk })));
  return { ...layout, firstRows, entryOfRow, chunks, pieces };
}

function split({ firstRow, rows }: Chunk, rowsMax: number): Chunk[] {
  return Array.from({ length: Math.ceil(rows / rowsMax) }, (_, index) => ({
    firstRow: firstRow + index * rowsMax,
    rows: Math.min(rowsMax, rows - index * rowsMax),
  }));
}

/** The index of each row's first element in the unpadded vector. */
export function rowStarts(layout: PaddedLayout): Uint32Array {
  return Uint32Array.from(layout.entryOfRow, (_, row) => rowStart(layout, row));
}

/** Where each piece ends in the unpadded vector. */
export function pieceEnds(layout: PaddedLayout): number[] {
  return [...layout.pieces.slice(1).map(({ firstRow }) => rowStart(layout, firstRow)), layout.length];
}

function rowStart({ entries, entryOfRow, firstRows }: PaddedLayout, row: number): number {
  const entry = entryOfRow[row] as number;
  return (entries[entry]?.offset as number) + (row - (firstRows[entry] as number)) * rowElements;
}

/** The host's values of each entry, as 32-bit elements. An entry without values is all zeros on the device. */
export type CpuVectors = readonly (Float32Array | Int32Array | undefined)[];

/** Splits a vector in the unpadded layout into views of its entries. */
export function entriesOf({ entries }: TensorLayout, vector: Float32Array | Int32Array): CpuVectors {
  return entries.map(({ offset, length }) => vector.subarray(offset, offset + length));
}

/** Fills `padded`, the rows of a chunk, from the host's vectors. */
export function pad(layout: PaddedLayout, chunk: Chunk, vectors: CpuVectors, padded: ArrayBufferView): void {
  for (const [rows, values] of overlaps(layout, chunk, vectors, padded)) copyBytes(rows.fill(0, values.length), values);
}

/** Copies `padded`, the rows of a chunk, into the host's vectors. */
export function unpad(layout: PaddedLayout, chunk: Chunk, vectors: CpuVectors, padded: ArrayBufferView): void {
  for (const [target, source] of unpaddedParts(layout, chunk, vectors, padded)) copyBytes(target, source);
}

/** The copies that unpad() consists of. */
export function unpaddedParts(
  layout: PaddedLayout,
  chunk: Chunk,
  vectors: CpuVectors,
  padded: ArrayBufferView,
): (readonly [target: Int32Array, source: Int32Array])[] {
  return Array.from(overlaps(layout, chunk, vectors, padded), ([rows, values]) => [
    values,
    rows.subarray(0, values.length),
  ]);
}

/** For each entry in a chunk, its rows there and the matching part of its host vector. */
function* overlaps(
  { firstRows, entryOfRow }: PaddedLayout,
  { firstRow, rows }: Chunk,
  vectors: CpuVectors,
  padded: ArrayBufferView,
): Generator<readonly [rows: Int32Array, values: Int32Array]> {
  const endRow = firstRow + rows;
  for (let row = firstRow; row < endRow; ) {
    const entry = entryOfRow[row] as number;
    const next = Math.min(endRow, firstRows[entry + 1] ?? endRow);
    const part = ({ buffer, byteOffset, byteLength }: ArrayBufferView, origin: number): Int32Array =>
      new Int32Array(buffer, byteOffset, byteLength / 4).subarray(
        (row - origin) * rowElements,
        (next - origin) * rowElements,
      );
    yield [part(padded, firstRow), part(vectors[entry] ?? new Int32Array(0), firstRows[entry] as number)];
    row = next;
  }
}
