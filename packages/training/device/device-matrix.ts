// Matrices in the padded layout on a device: how they cross the bus, piece by piece, and how a kernel passes over them,
// chunk by chunk.

import { type Device, type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { type DeviceKernel, deviceKernel } from '@thaw/engine/device/device-kernel.ts';
import {
  type CpuVectors,
  type PaddedLayout,
  type Piece,
  pad,
  rowElements,
  rowStarts,
  unpad,
} from '@thaw/engine/device/padded-layout.ts';
import { constantOf } from '@thaw/engine/tensorflow/tensor-memory.ts';

/**
 * A matrix in the padded layout, one float32 tensor per chunk. Integer sums are stored as the same 32 bits, because
 * TensorFlow keeps a function's int32 inputs and outputs on the host.
 */
export type Chunks = DeviceTensor[];

export interface DeviceMatrix {
  readonly device: Device;
  readonly layout: PaddedLayout;
  /** For each chunk, the layout entry of each row: the indices with which kernels look up per-tensor factors. */
  readonly entries: readonly DeviceTensor[];
  /** For each chunk, the index of each row's first element in the unpadded vector, [rows, 1]. */
  readonly starts: readonly DeviceTensor[];
  /** Returns views of a whole matrix. */
  chunksOf(whole: DeviceTensor): Chunks;
  /** Returns views of each piece. TensorFlow keeps a download in host memory for as long as its tensor. */
  piecesOf(chunks: Chunks): DeviceTensor[];
  /** Downloads a piece and disposes it. */
  downloadPiece(index: number, piece: DeviceTensor, vectors: CpuVectors): void;
  uploadPiece(index: number, vectors: CpuVectors): DeviceTensor;
  /** Uploads the pieces that `uploaded` lacks, and disposes those that it has. */
  upload(vectors: CpuVectors, uploaded?: ReadonlyMap<number, DeviceTensor>): Chunks;
  download(chunks: Chunks, vectors: CpuVectors): void;
  /** Runs a kernel on every chunk, and returns the last totals. */
  pass(pass: Pass): DeviceTensor;
  dispose(): void;
}

/**
 * The kernel takes the totals so far, the constants, and a chunk of each matrix of `read` and of `replaced`. It returns
 * the new totals, then the chunks that take the place of those of `replaced`. Further chunks form new matrices there.
 */
export interface Pass {
  readonly kernel: DeviceKernel;
  /** Three float64 values; zeros by default. */
  readonly totals?: DeviceTensor;
  readonly constants: readonly DeviceTensor[];
  readonly read: readonly (readonly DeviceTensor[])[];
  readonly replaced?: Chunks[];
}

export function deviceMatrix(device: Device, layout: PaddedLayout): DeviceMatrix {
  const { chunks, pieces } = layout;
  const allStarts = rowStarts(layout);
  const entries = chunks.map(({ firstRow, rows }) =>
    device.upload(constantOf(layout.entryOfRow.subarray(firstRow, firstRow + rows), 'int64')),
  );
  const starts = chunks.map(({ firstRow, rows }) =>
    device.upload({ shape: [rows, 1], values: allStarts.subarray(firstRow, firstRow + rows) }),
  );
  const zeros = device.upload(constantOf([0, 0, 0], 'float64'));
  const chunking = deviceKernel(device, 'chunks', (ops, whole) =>
    chunks.map(({ firstRow, rows }) => ops.slice(whole, firstRow, rows)),
  );
  const slicing = slicingKernel(device, layout);
  const joining = deviceKernel(device, 'chunk', (ops, ...parts) => [ops.concat(parts)]);
  const matrix: DeviceMatrix = {
    device,
    layout,
    entries,
    starts,
    chunksOf: (whole) => (chunks.length === 1 ? [device.share(whole)] : chunking.run(whole)),
    piecesOf: (ofChunks) => slicing.run(...ofChunks),
    downloadPiece(index, piece, vectors) {
      device.read(piece, (padded) => unpad(layout, pieces[index] as Piece, vectors, padded));
      piece.dispose();
    },
    uploadPiece(index, vectors) {
      const piece = pieces[index] as Piece;
      return device.write({ dtype: 'float32', shape: [piece.rows, rowElements] }, (padded) =>
        pad(layout, piece, vectors, padded),
      );
    },
    upload: (vectors, uploaded) =>
      chunks.map((_, chunk) => {
        const indices = [...pieces.keys()].filter((index) => pieces[index]?.chunk === chunk);
        const parts = indices.map((index) => uploaded?.get(index) ?? matrix.uploadPiece(index, vectors));
        const [joined] = joining.run(...parts);
        disposeAll(parts);
        return joined;
      }),
    download(ofChunks, vectors) {
      for (const [index, piece] of matrix.piecesOf(ofChunks).entries()) matrix.downloadPiece(index, piece, vectors);
    },
    pass: (pass) => passOver(chunks.length, device.share(pass.totals ?? zeros), pass),
    dispose: () => disposeAll([chunking, slicing, joining, zeros, ...entries, ...starts]),
  };
  return matrix;
}

/** Takes the chunks of a matrix, and returns views of its pieces. */
export function slicingKernel(device: Device, { chunks, pieces }: PaddedLayout): DeviceKernel {
  return deviceKernel(device, 'pieces', (ops, ...inputs) =>
    pieces.map(({ chunk, firstRow, rows }) =>
      ops.slice(inputs[chunk] as (typeof inputs)[number], firstRow - (chunks[chunk]?.firstRow as number), rows),
    ),
  );
}

function passOver(chunks: number, first: DeviceTensor, { kernel, constants, read, replaced = [] }: Pass): DeviceTensor {
  const inputs = [...read, ...replaced];
  let totals = first;
  for (let index = 0; index < chunks; index++) {
    const [added, ...outputs] = kernel.run(totals, ...constants, ...chunkAt(index, inputs));
    totals.dispose();
    totals = added;
    for (const [matrix, chunk] of outputs.entries()) {
      replaced[matrix] ??= [];
      disposeAll(replaced[matrix].splice(index, 1, chunk));
    }
  }
  return totals;
}

/** The same chunk of each matrix. */
export function chunkAt(index: number, matrices: readonly (readonly DeviceTensor[])[]): DeviceTensor[] {
  return matrices.map((chunks) => chunks[index] as DeviceTensor);
}
