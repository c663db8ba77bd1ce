// Tensors in TensorFlow's own memory, which both TensorFlow and JavaScript read without a copy.

import type * as tf from '@tensorflow/tfjs-core';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { FloatType, StoredBytes } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Library, Pointer } from './library.ts';

/** The values of a tfjs tensor. */
export type TensorValues = Float32Array | Int32Array | Uint8Array;
export type ElementValues = TensorValues | Uint16Array | Uint32Array | Float64Array | BigInt64Array | BigUint64Array;
export type ElementType = tf.DataType | KnownType;

export interface TensorSpec {
  readonly shape: readonly number[];
  readonly dtype: ElementType;
}

export interface Constant {
  readonly shape: readonly number[];
  readonly values: ElementValues;
  /** The default follows from the values, and a Uint8Array holds booleans, as in tfjs. */
  readonly dtype?: ElementType;
}

export interface MemoryTensor {
  readonly pointer: Pointer;
  /** A view of the tensor's values, which must not be used once the tensor is deleted. */
  readonly values: ElementValues;
}

/** The supported element types: the number of the TF_DataType, and the array that holds them here. */
const types = {
  float32: { number: 1, array: Float32Array },
  int32: { number: 3, array: Int32Array },
  bool: { number: 10, array: Uint8Array },
  uint8: { number: 4, array: Uint8Array },
  float16: { number: 19, array: Uint16Array },
  bfloat16: { number: 14, array: Uint16Array },
  uint32: { number: 22, array: Uint32Array },
  float64: { number: 2, array: Float64Array },
  int64: { number: 9, array: BigInt64Array },
  uint64: { number: 23, array: BigUint64Array },
} as const;

type KnownType = keyof typeof types;

/** The 16-bit dtypes in which weights can be fed. Outside the graph builder they appear as float32. */
export type HalfType = Exclude<FloatType, 'F32'>;

/** TF_DataType enum values. */
export const floatTypeNumbers: Readonly<Record<FloatType, number>> = {
  F32: types.float32.number,
  F16: types.float16.number,
  BF16: types.bfloat16.number,
};

export function typeNumber(dtype: ElementType): number {
  return typeOf(dtype).number;
}

function typeOf(dtype: ElementType) {
  invariant(dtype in types, `unsupported dtype ${dtype}`);
  return types[dtype as KnownType];
}

export function dataType(number: number): KnownType {
  return typeThat((type) => type.number === number);
}

export function specOf({ shape, values, dtype }: Constant): TensorSpec {
  return { shape, dtype: dtype ?? typeThat(({ array }) => values instanceof array) };
}

/** Converts numbers to a constant, by default a vector. */
export function constantOf(
  numbers: ArrayLike<number>,
  dtype: ElementType,
  shape: readonly number[] = [numbers.length],
): Constant {
  const values: ElementValues = new (typeOf(dtype).array)(numbers.length);
  if (values instanceof BigInt64Array || values instanceof BigUint64Array) values.set(Array.from(numbers, BigInt));
  else values.set(numbers);
  return { shape, values, dtype };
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

export function copyToMemory(library: Library, constant: Constant): MemoryTensor {
  return openTensor(library, copyToTensor(library, constant), specOf(constant).dtype);
}

/** Creates no view of the copy, which V8 would count toward its next full garbage collection. */
export function copyToTensor(library: Library, constant: Constant): Pointer {
  const [pointer, bytes] = [allocate(library, specOf(constant)), viewBytes(constant.values)];
  invariant(bytes.length <= library.TF_TensorByteSize(pointer), 'the values exceed their shape');
  if (bytes.length > 0) library.copy(library.TF_TensorData(pointer), bytes);
  return pointer;
}

/** Allocates a tensor with undefined values. */
export function allocateTensor(library: Library, spec: TensorSpec): MemoryTensor {
  return openTensor(library, allocate(library, spec), spec.dtype);
}

function allocate(library: Library, { shape, dtype }: TensorSpec): Pointer {
  const { number, array } = typeOf(dtype);
  return library.TF_AllocateTensor(number, longs(shape), shape.length, elementsOf(shape) * array.BYTES_PER_ELEMENT);
}

/** Creates a zero-copy tensor over immutable bytes, which must outlive it. */
export function tensorOver(library: Library, shape: readonly number[], { type, bytes }: StoredBytes): Pointer {
  const number = floatTypeNumbers[type];
  return library.TF_NewTensor(number, longs(shape), shape.length, bytes, bytes.length, library.doNothing, null);
}

export function openTensor(library: Library, pointer: Pointer, dtype: ElementType): MemoryTensor {
  const bytes = library.TF_TensorByteSize(pointer);
  const { array } = typeOf(dtype);
  const isEmpty = bytes === 0; // an empty tensor has no address
  return { pointer, values: isEmpty ? new array(0) : new array(library.memory(library.TF_TensorData(pointer), bytes)) };
}
