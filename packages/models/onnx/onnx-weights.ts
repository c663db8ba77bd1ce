// Reads the initializers of an ONNX file: names, shapes and float32 values. The graph is ignored, because callers know
// the architecture. Field numbers: https://github.com/onnx/onnx/blob/main/onnx/onnx.proto

import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';
import { invalid } from '../model-invalid.ts';
import { decodeMessage } from './reading/onnx-model.ts';

const float32 = 1;

/** Reads only the float32 initializers, by name. `what` names the file in errors. Throws ModelInvalid. */
export function readOnnxWeights(file: Uint8Array, what: string): ReadonlyMap<string, Tensor> {
  const tensors = new Map<string, Tensor>();
  for (const { name, dims, dataType, raw: rawData } of decodeMessage(file, what).graph?.tensors ?? []) {
    if (dataType !== float32) continue;
    const elements = elementsOf(dims);
    if (rawData.length !== elements * Float32Array.BYTES_PER_ELEMENT) {
      throw invalid(`${what}: ${name}: found ${rawData.length} bytes; expected ${elements} values of 4 bytes`);
    }
    // The data can start at any file offset. Copying gives the alignment that Float32Array needs.
    tensors.set(name, { shape: dims, data: new Float32Array(new Uint8Array(rawData).buffer) });
  }
  if (tensors.size > 0) return tensors;
  throw invalid(`${what}: found no weights; expected an ONNX model with float32 initializers`);
}
