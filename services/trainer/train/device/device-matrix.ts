// Moves vectors between the host and the padded layout on a device, chunk by chunk.

import { type Device, type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import { deviceKernel } from '../../engine/device/device-kernel.ts';
import { type HostVectors, type PaddedLayout, pad, rowElements, unpad } from '../../engine/device/padded-layout.ts';
import { constantOf } from '../../engine/tensorflow/tensor-memory.ts';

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
  upload(vectors: HostVectors): Chunks;
  download(chunks: Chunks, vectors: HostVectors): void;
  dispose(): void;
}

export function deviceMatrix(device: Device, layout: PaddedLayout): DeviceMatrix {
  const entries = layout.chunks.map(({ firstRow, rows }) =>
    device.upload(constantOf(layout.entryOfRow.subarray(firstRow, firstRow + rows), 'int64')),
  );
  // TensorFlow keeps a download in host memory for as long as its tensor, so chunks are read through temporary views.
  const viewing = deviceKernel(device, 'view', (_ops, chunk) => [chunk]);
  return {
    device,
    layout,
    entries,
    upload: (vectors) =>
      layout.chunks.map((chunk) =>
        device.write({ dtype: 'float32', shape: [chunk.rows, rowElements] }, (padded) =>
          pad(layout, chunk, vectors, padded),
        ),
      ),
    download(chunks, vectors) {
      for (const [index, chunk] of layout.chunks.entries()) {
        const [view] = viewing.run(chunks[index] as DeviceTensor);
        device.read(view, (padded) => unpad(layout, chunk, vectors, padded));
        view.dispose();
      }
    },
    dispose: () => disposeAll([viewing, ...entries]),
  };
}

/** The same chunk of each matrix. */
export function chunkAt(index: number, matrices: readonly (readonly DeviceTensor[])[]): DeviceTensor[] {
  return matrices.map((chunks) => chunks[index] as DeviceTensor);
}
