// Large tensors stay as their file has them. Their `data` is made in float32 when it is asked for, and forgotten soon
// after, so that whoever goes through a network tensor by tensor needs the memory of one, and not of all. Whoever
// only passes the values on takes them in pieces, which leave no garbage.

import { viewBytes } from '../data/view-bytes.ts';
import type { Tensor } from '../model/graph.ts';
import { elementsOf } from '../model/weights/parameters.ts';
import { fromBfloat16, fromFloat16, toBfloat16, toFloat16 } from './half-precision.ts';
import { withScratch } from './scratch.ts';

/** Types of floating-point numbers, by their names in safetensors. */
export type FloatType = 'F32' | 'F16' | 'BF16';

/** A tensor with more numbers than this is large. */
export const smallFloatsMax = 2 ** 18;

/** How a large tensor is stored. */
export interface StoredForm {
  /** The type that holds each of its values exactly. */
  readonly type: FloatType;
  /** The values in that type, where they lie in memory and never change. */
  readonly bytes?: Uint8Array;
  /** Whether `bytes` hold the transpose of the matrix, as PyTorch stores those of its layers. */
  readonly isTransposed?: boolean;
  /** Where the values are read from, if that is an open file. */
  readonly place?: FilePlace;
  /** Names the values without reading them: tensors of one origin are equal. Absent where nothing vouches for that. */
  readonly origin?: string | undefined;
}

/** The values of a tensor that lies in memory. */
export type StoredBytes = Required<Pick<StoredForm, 'type' | 'bytes'>> & Pick<StoredForm, 'isTransposed'>;

/** The ways in which the numbers of a tensor are put into another order (layouts.ts). */
export type Layout = 'transposed' | 'channelsLast';

export interface OpenFile {
  readonly descriptor: number;
  /** Length and time of modification when the file was opened. */
  readonly size: number;
  readonly mtimeMs: number;
  /** Names the file in errors. */
  readonly what: string;
}

export interface FilePlace {
  readonly file: OpenFile;
  readonly range: readonly [begin: number, end: number];
  /** The shape that the tensor has in the file. */
  readonly shape: readonly number[];
  /** What is done to the numbers of the file, in this order. */
  readonly layouts: readonly Layout[];
}

/** Forms are no property of tensors: a copy with other values must not inherit one. */
const forms = new WeakMap<object, StoredForm>();

/** How a tensor is stored; undefined for one that holds its `data` itself. */
export function storedFormOf(tensor: object): StoredForm | undefined {
  return forms.get(tensor);
}

/** The values that were asked for last, so that a loop over `tensor.data[i]` of one or two tensors makes them once. */
let recent: { readonly tensor: Tensor; readonly data: Float32Array }[] = [];

/** A tensor whose values `make` gives when they are asked for. Nobody may change them. */
export function largeTensor(shape: readonly number[], form: StoredForm, make: () => Float32Array): Tensor {
  const tensor: Tensor = {
    shape,
    get data() {
      const known = recent.find((one) => one.tensor === tensor);
      if (known) return known.data;
      const data = make();
      if (recent.length === 0) setImmediate(forget).unref();
      recent = [...recent.slice(-1), { tensor, data }];
      return data;
    },
  };
  forms.set(tensor, form);
  return tensor;
}

function forget(): void {
  recent = [];
}

/** Writes the values of a tensor into memory that somebody else has. */
export interface Filling {
  /** Whether `fill` takes any part of the values; otherwise it takes all at once. */
  readonly isInParts: boolean;
  /** Sets all of `target` to the values from number `from` on. */
  fill(target: Float32Array, from: number): void;
}

const fillings = new WeakMap<Tensor, Filling>();

/** A large tensor that needs no memory of its own to be gone through. */
export function filledTensor(shape: readonly number[], form: StoredForm, filling: Filling): Tensor {
  const tensor = largeTensor(shape, form, () => {
    const data = new Float32Array(elementsOf(shape));
    filling.fill(data, 0);
    return data;
  });
  fillings.set(tensor, filling);
  return tensor;
}

/** Values that are filled in at once where a tensor is gone through. */
const pieceFloats = 2 ** 18;

/** The values in pieces of whole rows of `columns` values. Each piece holds only until the next one is asked for. */
export function rowPieces(tensor: Tensor, columns: number): Iterable<Float32Array> {
  const filling = fillings.get(tensor);
  if (!filling) return [tensor.data];
  const all = elementsOf(tensor.shape);
  const length = filling.isInParts ? Math.min(all, Math.ceil(pieceFloats / columns) * columns) : all;
  return withScratch(length, function* (scratch) {
    for (let from = 0; from < all; from += length) {
      const piece = scratch.subarray(0, all - from);
      filling.fill(piece, from);
      yield piece;
    }
  });
}

/** Stored bytes that are converted at once where a tensor is gone through. */
const pieceBytes = 2 ** 15;

/**
 * The values one piece after the other, each of which holds only until the next one is asked for. Those that lie in
 * memory are never all converted at once.
 */
export function* floatPieces(tensor: Tensor): Iterable<Float32Array> {
  const { type, bytes, isTransposed } = storedFormOf(tensor) ?? {};
  if (!type || !bytes || isTransposed) return yield* rowPieces(tensor, 1);
  for (let at = 0; at < bytes.length; at += pieceBytes) yield floatsOfBytes(bytes.subarray(at, at + pieceBytes), type);
}

/** The same as little-endian numbers of a type that holds the values exactly. */
export function* bytePieces(tensor: Tensor, type: FloatType = 'F32'): Iterable<Uint8Array> {
  for (const piece of floatPieces(tensor)) yield bytesOfFloats(piece, type);
}

/** Little-endian numbers of a type as float32, which is a view where they are of that type and lie aligned. */
export function floatsOfBytes(bytes: Uint8Array, type: FloatType): Float32Array {
  if (type !== 'F32') return type === 'F16' ? fromFloat16(bytes) : fromBfloat16(bytes);
  const { buffer, byteOffset, length } = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Float32Array(buffer, byteOffset, length / 4);
}

/** Values that the type holds exactly, as its little-endian numbers. */
export function bytesOfFloats(values: Float32Array, type: FloatType): Uint8Array {
  if (type === 'F32') return viewBytes(values);
  return viewBytes(type === 'F16' ? toFloat16(values) : toBfloat16(values));
}
