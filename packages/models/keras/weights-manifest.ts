// Decodes the weights of a tfjs layers-model: named tensors concatenated in one buffer, as float32, float16, or
// quantized to 8 or 16 bits with a scale and a minimum per tensor.

import { fromFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { requireFinite } from '@thaw/graph/weights/finite-weights.ts';
import { invalid } from '../model-invalid.ts';

export interface StoredWeight {
  readonly name: string;
  readonly shape: readonly number[];
  readonly dtype: string;
  readonly quantization?: { readonly dtype: string; readonly scale?: number; readonly min?: number };
}

const bytesPerElement: ReadonlyMap<string, number> = new Map([
  ['float32', 4],
  ['float16', 2],
  ['uint16', 2],
  ['uint8', 1],
]);

/**
 * Decodes the weights of a file; `what` names it in errors. Throws ModelInvalid if bytes are missing or left over, or a
 * weight is not finite.
 */
export function decodeWeights(stored: readonly StoredWeight[], bytes: Uint8Array, what: string): Weights {
  const weights = new Map<string, Tensor>();
  let offset = 0;
  for (const weight of stored) {
    requireValidEntry(weight, what);
    if (weights.has(weight.name)) throw invalid(`${what}: two tensors are called ${weight.name}`);
    const type = weight.quantization?.dtype ?? weight.dtype;
    const size = bytesPerElement.get(type);
    if (size === undefined)
      throw invalid(`${what}: ${weight.name}: found type ${type}; expected float32 or a quantized type`);
    const count = elementsOf(weight.shape);
    const end = offset + count * size;
    if (end > bytes.length) {
      throw invalid(`${what} is truncated: ${weight.name} ends at byte ${end}, the file has ${bytes.length}`);
    }
    // The bytes are copied, because a tensor may start at any byte. slice() would give a view where they are a Buffer.
    const alignedBytes = new Uint8Array(bytes.subarray(offset, end));
    const data = decode(weight, type, alignedBytes);
    requireFinite(data, `${what}: ${weight.name}`);
    weights.set(weight.name, { shape: weight.shape, data });
    offset = end;
  }
  if (offset !== bytes.length)
    throw invalid(`${what}: found ${bytes.length} bytes; expected ${offset} for its tensors`);
  return weights;
}

/** Validates an untrusted manifest entry. */
function requireValidEntry(weight: StoredWeight | null, what: string): void {
  const { name, shape, dtype } = weight ?? {};
  const isSize = (size: unknown): boolean => Number.isSafeInteger(size) && (size as number) >= 0;
  if (typeof name === 'string' && typeof dtype === 'string' && Array.isArray(shape) && shape.every(isSize)) return;
  throw invalid(
    `${what}: found the weight entry ${JSON.stringify({ name, shape, dtype })}; expected name, shape, dtype`,
  );
}

function decode({ quantization }: StoredWeight, type: string, bytes: Uint8Array<ArrayBuffer>): Float32Array {
  const { scale = 1, min = 0 } = quantization ?? {};
  switch (type) {
    case 'uint8':
      return converted(bytes, (value) => value * scale + min);
    case 'uint16':
      return converted(new Uint16Array(bytes.buffer), (value) => value * scale + min);
    case 'float16':
      return fromFloat16(bytes);
    default:
      return new Float32Array(bytes.buffer);
  }
}

/** Converts stored numbers as Float32Array.from would, twenty times as fast: a model has millions of them. */
function converted(stored: Uint8Array | Uint16Array, toValue: (stored: number) => number): Float32Array {
  const values = new Float32Array(stored.length);
  for (let i = 0; i < values.length; i++) values[i] = toValue(stored[i] as number);
  return values;
}
