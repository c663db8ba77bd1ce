// Moves a member's integers to the collective and the all-reduced sums back, piece by piece, so that the copies overlap
// with sending and receiving.

import { type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { entriesOf, pieceEnds } from '@thaw/engine/device/padded-layout.ts';
import type { StepResult, SummedGradients } from '../collective/collective.ts';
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
