// Snapshots of a state on the device. Tensors there are immutable, so a snapshot only keeps references, and costs the
// memory of a second state after the next update. It is downloaded on another thread once it is uploaded. If the device
// lacks the memory, it is downloaded at once instead.

import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import { type Device, type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import type { DeviceCache } from '@thaw/engine/device/device-caches.ts';
import {
  type CpuVectors,
  type PaddedLayout,
  type Piece,
  paddedLayout,
  unpad,
  unpaddedParts,
} from '@thaw/engine/device/padded-layout.ts';
import type { WeightsSnapshot } from '@thaw/engine/engine.ts';
import type { StateSnapshot } from '../state/train-state.ts';
import { type Chunks, type DeviceMatrix, slicingKernel } from './device-matrix.ts';

export interface DeviceSnapshots {
  /** The snapshot outlives the matrices and this object. */
  take(matrices: readonly Chunks[], target: SnapshotTarget): StateSnapshot;
  dispose(): void;
}

export interface SnapshotTarget {
  /** The encoded state, which lacks the values of the matrices. */
  readonly encoded: Uint8Array<ArrayBuffer>;
  /** For each matrix, the views of `encoded` that receive its values. */
  readonly vectors: readonly CpuVectors[];
}

/** 64 MiB. Each download first waits for the queued kernels, which can take as long as a step. */
const pieceRows = 2 ** 16;

interface Download {
  readonly tensor: DeviceTensor;
  readonly piece: Piece;
  readonly vectors: CpuVectors;
}

export function deviceSnapshots({ device, layout: whole }: DeviceMatrix): DeviceSnapshots {
  const layout = paddedLayout(whole, { chunkRows: whole.chunks[0]?.rows ?? 1, pieceRows });
  const slicing = slicingKernel(device, layout);
  return {
    take(matrices, { encoded, vectors }) {
      const downloads = matrices.flatMap((chunks, matrix) =>
        slicing.run(...chunks).map((tensor, index) => ({
          tensor,
          piece: layout.pieces[index] as Piece,
          vectors: vectors[matrix] as CpuVectors,
        })),
      );
      const fits = encoded.length <= device.caches.room();
      const snapshot = pendingSnapshot({ device, layout, encoded, downloads });
      if (!fits) snapshot.evict();
      return snapshot;
    },
    dispose: slicing.dispose,
  };
}

/** Keeps a snapshot of weights on the device only while there is room for it. */
export function evictableWeights({ caches }: Device, weights: WeightsSnapshot, bytes: number): WeightsSnapshot {
  const cache: DeviceCache = {
    bytes: () => bytes,
    evict() {
      caches.delete(cache);
      weights.moveToCpu();
      return true;
    },
  };
  if (bytes <= caches.room()) caches.add(cache);
  else weights.moveToCpu();
  return {
    ...weights,
    dispose() {
      caches.delete(cache);
      weights.dispose();
    },
  };
}

interface PendingOptions {
  readonly device: Device;
  readonly layout: PaddedLayout;
  readonly encoded: Uint8Array<ArrayBuffer>;
  readonly downloads: Download[];
}

function pendingSnapshot({ device, layout, encoded, downloads }: PendingOptions) {
  const leave = (): void => {
    disposeAll(downloads.splice(0).map(({ tensor }) => tensor));
    device.caches.delete(cache);
  };
  const evict = (): boolean => {
    const hasAny = downloads.length > 0;
    for (const { tensor, piece, vectors } of downloads) {
      device.read(tensor, (padded) => unpad(layout, piece, vectors, padded));
      tensor.dispose();
    }
    leave();
    return hasAny;
  };
  const cache = { bytes: () => encoded.length, evict };
  device.caches.add(cache);
  return {
    bytes: encoded.length,
    evict,
    async encode() {
      for (let next = downloads.shift(); next; next = downloads.shift()) {
        const { tensor, piece, vectors } = next;
        await device.readInBackground(tensor, (padded) => unpaddedParts(layout, piece, vectors, padded));
        tensor.dispose();
      }
      leave();
      return encoded;
    },
    dispose() {
      leave();
      freeBytes(encoded);
    },
  };
}
