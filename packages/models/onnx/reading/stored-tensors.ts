// Reads tensor values from an ONNX file or its external data files.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fromBfloat16, fromFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { isFileName } from '@thaw/fetching/source-url.ts';
import { invalid } from '../../model-invalid.ts';
import { byKey, type OnnxModel, type StoredTensor } from './onnx-model.ts';
import type { Constant, Numbers } from './values/value.ts';

/** Contents of the external data files, by name. */
export type DataFiles = ReadonlyMap<string, Uint8Array>;

interface ElementType {
  readonly name: string;
  readonly bytes: number;
  /** Decodes bytes that start at offset 0 of their buffer. */
  read(bytes: Uint8Array): Numbers;
}

const integerType = (name: string, bytes: number, list: (buffer: ArrayBufferLike) => Iterable<number | bigint>) => ({
  name,
  bytes,
  read: ({ buffer }: Uint8Array) => Float64Array.from(list(buffer), Number),
});

/** Element types by ONNX data type number. */
const elementTypes: Readonly<Record<number, ElementType>> = {
  1: { name: 'float32', bytes: 4, read: ({ buffer }) => new Float32Array(buffer) },
  2: integerType('uint8', 1, (buffer) => new Uint8Array(buffer)),
  3: integerType('int8', 1, (buffer) => new Int8Array(buffer)),
  6: integerType('int32', 4, (buffer) => new Int32Array(buffer)),
  7: integerType('int64', 8, (buffer) => new BigInt64Array(buffer)),
  9: integerType('bool', 1, (buffer) => new Uint8Array(buffer)),
  10: { name: 'float16', bytes: 2, read: fromFloat16 },
  11: { name: 'float64', bytes: 8, read: ({ buffer }) => Float32Array.from(new Float64Array(buffer)) },
  16: { name: 'bfloat16', bytes: 2, read: fromBfloat16 },
};

export function typeName(dataType: number): string {
  return elementTypes[dataType]?.name ?? `type ${dataType}`;
}

export function isFloat(dataType: number): boolean {
  return typeName(dataType).includes('float');
}

/** Lists the external data files. Throws ModelInvalid for one outside the model's folder. */
export function dataFileNames({ tensors, nodes }: OnnxModel, what: string): string[] {
  const nodeTensors = nodes.flatMap(({ attribute }) => attribute.flatMap(({ tensor }) => tensor ?? []));
  const names = new Set([...tensors, ...nodeTensors].flatMap(({ external }) => byKey(external).get('location') ?? []));
  for (const name of names) {
    if (!isFileName(name))
      throw invalid(`${what}: found weights in "${name}"; expected the name of a file in the same folder`);
  }
  return [...names];
}

/** Reads a tensor. Throws ModelInvalid or NotSupported, naming the tensor and not the file. */
export function readTensor(tensor: StoredTensor, files: DataFiles): Constant {
  const { name, dims: shape, dataType } = tensor;
  const type = elementTypes[dataType];
  if (!type) throw new ThawError('NotSupported', `${name}: found values of ${typeName(dataType)}; expected float32`);
  const bytes = bytesOf(tensor, files);
  const listed = [tensor.floats, tensor.ints, tensor.longs, tensor.doubles].find(({ length }) => length > 0);
  const count = listed?.length ?? bytes.length / type.bytes;
  if (count !== elementsOf(shape) || shape.some((size) => size < 0)) {
    throw invalid(`${name}: found ${plural(count, 'value')}; expected ${elementsOf(shape)} for the shape [${shape}]`);
  }
  // The data can start at any file offset. Copying gives the alignment that typed arrays need.
  if (!listed) return { shape, data: type.read(new Uint8Array(bytes)) };
  // Half-precision values are listed as their bit patterns.
  if (type.bytes === 2) return { shape, data: type.read(new Uint8Array(Uint16Array.from(listed).buffer)) };
  return { shape, data: isFloat(dataType) ? Float32Array.from(listed) : Float64Array.from(listed) };
}

function bytesOf({ name, raw, external, dims, dataType }: StoredTensor, files: DataFiles): Uint8Array {
  const reference = byKey(external);
  const location = reference.get('location');
  if (location === undefined) return raw;
  const file = files.get(location) ?? new Uint8Array();
  const offset = Number(reference.get('offset') ?? 0);
  const end = offset + elementsOf(dims) * (elementTypes[dataType]?.bytes ?? 0);
  if (offset >= 0 && end <= file.length) return file.subarray(offset, end);
  throw invalid(
    `${name}: found ${file.length} bytes in ${location}; expected tensor data from byte ${offset} to ${end}`,
  );
}
