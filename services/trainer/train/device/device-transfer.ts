// Moves a member's integers to the collective and the all-reduced sums back, piece by piece, so that the copies overlap
// with sending and receiving.

import type { StepResult, SummedGradients } from '../../collective/collective.ts';
import { type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import { entriesOf, pieceEnds } from '../../engine/device/padded-layout.ts';
import type { Chunks, DeviceMatrix } from './device-matrix.ts';

export interface DeviceTransfer extends Required<Pick<SummedGradients, 'pieceEnds' | 'write' | 'read'>> {
  /** Returns the sums of all members, which the caller disposes. */
  sums(result: Pick<StepResult, 'sums' | 'isLocal'> & { readonly exponents?: Int32Array }): Chunks;
  dispose(): void;
}

/** `integers` returns this member's sum, which the transfer disposes, or null if the step was abandoned. */
export function deviceTransfer(
  matrix: DeviceMatrix,
  integers: (exponents: Int32Array) => Chunks | null,
): DeviceTransfer {
  const { layout } = matrix;
  const incoming = new Map<number, DeviceTensor>();
  let outgoing: DeviceTensor[] | null = null;
  let isDisposed = false;
  return {
    pieceEnds: pieceEnds(layout),
    write(piece, exponents, parts) {
      if (isDisposed) return false;
      if (!outgoing) {
        const chunks = integers(exponents);
        if (!chunks) return false;
        outgoing = matrix.piecesOf(chunks);
        disposeAll(chunks);
      }
      matrix.downloadPiece(piece, outgoing[piece] as DeviceTensor, entriesOf(layout, parts));
      return true;
    },
    read(piece, sums) {
      if (!isDisposed) incoming.set(piece, matrix.uploadPiece(piece, entriesOf(layout, sums)));
    },
    sums: ({ sums, isLocal, exponents = new Int32Array(0) }) =>
      (isLocal && integers(exponents)) || matrix.upload(entriesOf(layout, sums), incoming),
    dispose() {
      isDisposed = true;
      disposeAll([...(outgoing ?? []), ...incoming.values()]);
    },
  };
}

export interface BackgroundTransfer extends Omit<DeviceTransfer, 'dispose'> {
  /** Downloads this member's sum. It must have ended before the all-reduce begins. */
  download(): Promise<void>;
  /** Uploads the all-reduced sums, except for the pieces that have arrived early. sums() then returns them. */
  upload(result: Pick<StepResult, 'sums' | 'isLocal'>): Promise<undefined>;
  /** Waits for the copies, and frees their memory. */
  close(): Promise<void>;
}

/** Like deviceTransfer() for a sum with a fixed scale, with copies that do not hold up the GPU's queue. */
export function backgroundTransfer(matrix: DeviceMatrix, integers: () => Chunks): BackgroundTransfer {
  const { device, layout } = matrix;
  const uploads = new Map<number, Promise<DeviceTensor>>();
  let [outgoing, incoming]: [DeviceTensor[], DeviceTensor[]] = [[], []];
  let downloading: Promise<void> | undefined;
  let isClosed = false;
  const read = (piece: number, sums: Int32Array): void => {
    if (isClosed || uploads.has(piece)) return;
    const uploading = matrix.uploadPieceInBackground(piece, entriesOf(layout, sums));
    // upload() reports a failure.
    uploading.catch(() => undefined);
    uploads.set(piece, uploading);
  };
  return {
    pieceEnds: pieceEnds(layout),
    download() {
      const chunks = integers();
      outgoing = matrix.piecesOf(chunks);
      disposeAll(chunks);
      downloading = device.prefetch(...outgoing);
      return downloading;
    },
    write(piece, _exponents, parts) {
      if (!isClosed) matrix.downloadPiece(piece, outgoing[piece] as DeviceTensor, entriesOf(layout, parts));
      return !isClosed;
    },
    read,
    async upload({ sums, isLocal }) {
      if (isLocal) return;
      for (const piece of layout.pieces.keys()) read(piece, sums);
      incoming = await Promise.all(layout.pieces.map((_, piece) => uploads.get(piece) as Promise<DeviceTensor>));
    },
    sums: ({ isLocal }) => (isLocal ? integers() : matrix.upload([], new Map(incoming.entries()))),
    async close() {
      isClosed = true;
      await downloading?.catch(() => undefined);
      disposeAll([...outgoing, ...(await Promise.all([...uploads.values()].map((one) => one.catch(() => null))))]);
    },
  };
}
