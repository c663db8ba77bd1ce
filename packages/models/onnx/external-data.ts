// ONNX external data, for weights that exceed the 2 GB file limit. The weights fill files in sequence, under the names
// that transformers.js expects: model.onnx_data, model.onnx_data_1 and so on.

import type { Pieces } from '../large-fields.ts';

export interface ExternalData {
  /** Stores a constant and returns the tensor fields that locate it. Returns undefined for a small constant. */
  put(bytes: Uint8Array): object | undefined;
  /** The files so far, by their names. */
  readonly files: ReadonlyMap<string, Pieces>;
}

/** Smaller constants stay in the graph: runtimes read shapes from them before they open other files. */
const externalBytesMin = 1024;
/** Alignment of each constant, so that a runtime can use it directly from the memory-mapped file. */
const alignmentBytes = 64;
const externalLocation = 1;

/** `model` is the name of the graph file. A constant larger than `fileBytesMax` gets its own file. */
export function externalData(model: string, fileBytesMax: number): ExternalData {
  const files = new Map<string, Uint8Array[]>();
  let location = '';
  let used = Number.POSITIVE_INFINITY;
  return {
    files,
    put(bytes) {
      if (bytes.length < externalBytesMin) return undefined;
      if (Math.ceil(used / alignmentBytes) * alignmentBytes + bytes.length > fileBytesMax) {
        location = files.size === 0 ? `${model}_data` : `${model}_data_${files.size}`;
        files.set(location, []);
        used = 0;
      }
      const offset = Math.ceil(used / alignmentBytes) * alignmentBytes;
      files.get(location)?.push(new Uint8Array(offset - used), bytes);
      used = offset + bytes.length;
      const entries = Object.entries({ location, offset, length: bytes.length });
      return {
        dataLocation: externalLocation,
        external: entries.map(([key, value]) => ({ key, value: String(value) })),
      };
    },
  };
}
