// Tensors in TensorFlow's own memory, which both TensorFlow and JavaScript read without a copy.

import type * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { FloatType, StoredBytes } from '@thaw/common/tensors/large-tensor.ts';
import type { Library, Pointer } from './library.ts';

export type TensorValues = Float32Array | Int32Array | Uint8Array;

export interface Constant {
  readonly shape: readonly number[];
  readonly values: TensorValues;
}

export interface MemoryTensor {
  readonly pointer: Pointer;
  /** A view of the tensor's values, which must not be used once the tensor is deleted. */
  readonly values: TensorValues;
}

/** The supported element types: the number of the TF_DataType, and the array that holds them here. */
const types = {
  float32: { number: 1, array: Float32Array },
  int32: { number: 3, array: Int32Array },
  bool: { number: 10, array: Uint8Array },
} as const;

type KnownType = keyof typeof types;

/** The 16-bit dtypes in which weights can be fed. Outside the graph builder they appear as float32. */
export type HalfType = Exclude<FloatType, 'F32'>;

/** TF_DataType enum values. */
export const floatTypeNumbers: Readonly<Record<FloatType, number>> = { F32: types.float32.number, F16: 19, BF16: 14 };

export function typeNumber(dtype: tf.DataType): number {
  return typeOf(dtype).number;
}

function typeOf(dtype: tf.DataType) {
  invariant(dtype in types, `unsupported dtype ${dtype}`);
  return types[dtype as KnownType];
}

export function dataType(number: number): KnownType {
  return typeThat((type) => type.number === number);
}

export function dataTypeOf(values: TensorValues): KnownType {
  return typeThat(({ array }) => values instanceof array);
}

function typeThat(is: (type: (typeof types)[KnownType]) => boolean): KnownType {
  const found = (Object.keys(types) as KnownType[]).find((name) => is(types[name]));
  invariant(found !== undefined, 'unsupported TensorFlow dtype');
  return found;
}

/** Converts integers to the int64 array that the C API expects. */
export function longs(numbers: readonly number[]): BigInt64Array {
  return BigInt64Array.from(numbers, BigInt);
}

export function copyToMemory(library: Library, { shape, values }: Constant): MemoryTensor {
  const dtype = dataTypeOf(values);
  const pointer = library.TF_AllocateTensor(typeNumber(dtype), longs(shape), shape.length, values.byteLength);
  const tensor = openTensor(library, pointer, dtype);
  tensor.values.set(values);
  return tensor;
}

/** Creates a zero-copy tensor over immutable bytes, which must outlive it. */
export function tensorOver(library: Library, shape: readonly number[], { type, bytes }: StoredBytes): Pointer {
  const number = floatTypeNumbers[type];
  return library.TF_NewTensor(number, longs(shape), shape.length, bytes, bytes.length, library.doNothing, null);
}

export function openTensor(library: Library, pointer: Pointer, dtype: tf.DataType): MemoryTensor {
  const bytes = library.TF_TensorByteSize(pointer);
  const { array } = typeOf(dtype);
  const isEmpty = bytes === 0; // an empty tensor has no address
  return { pointer, values: isEmpty ? new array(0) : new array(library.memory(library.TF_TensorData(pointer), bytes)) };
}
