// Weights that lie beside a file of ONNX, which cannot have more than 2 GB itself. They fill one file after the other,
// under the names by which transformers.js looks for them: model.onnx_data, model.onnx_data_1 and so on.

import type { Pieces } from '../large-fields.ts';

export interface ExternalData {
  /** Takes a constant, and returns the fields by which a tensor says where it lies; undefined for a small one. */
  put(bytes: Uint8Array): object | undefined;
  /** The files so far, by their names. */
  readonly files: ReadonlyMap<string, Pieces>;
}

/** Smaller constants stay in the graph: runtimes read shapes from them before they open other files. */
const externalBytesMin = 1024;
/** A constant begins at a multiple of this, so that a runtime can compute with it where the file is mapped. */
const alignmentBytes = 64;
const externalLocation = 1;

/** `model`: name of the file with the graph. A constant of more than `fileBytesMax` has a file of its own. */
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
      const place = Object.entries({ location, offset, length: bytes.length });
      return {
        dataLocation: externalLocation,
        externalData: place.map(([key, value]) => ({ key, value: String(value) })),
      };
    },
  };
}
