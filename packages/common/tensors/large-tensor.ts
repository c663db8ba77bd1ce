// Lazy tensors. A large tensor stays in its stored form; its `data` is materialized as float32 on access and released
// soon after. Iterating over a model therefore needs memory for only one tensor. Code that just forwards the values can
// stream them in chunks, which creates no garbage.

import { viewBytes } from '../data/view-bytes.ts';
import { fromBfloat16, fromFloat16, toBfloat16, toFloat16 } from './half-precision.ts';
import { elementsOf, type Tensor } from './tensor.ts';

/** Types of floating-point numbers, by their names in safetensors. */
export type FloatType = 'F32' | 'F16' | 'BF16';

/** A tensor with more elements than this is large. */
export const smallFloatsMax = 2 ** 18;

/** How a large tensor is stored. */
export interface StoredForm {
  /** The type that holds each of its values exactly. */
  readonly type: FloatType;
  /** The immutable values in that type, if they are in memory. */
  readonly bytes?: Uint8Array;
  /** Whether `bytes` hold the transposed matrix, as PyTorch stores linear weights. */
  readonly isTransposed?: boolean;
  /** The location of the values, if they are in an open file. */
  readonly location?: TensorLocation;
  /**
   * Identifies the values without reading them: tensors with the same origin are equal. Absent if that cannot be
   * guaranteed.
   */
  readonly origin?: string | undefined;
}

/** The stored values of an in-memory tensor. */
export type StoredBytes = Required<Pick<StoredForm, 'type' | 'bytes'>> & Pick<StoredForm, 'isTransposed'>;

/** The layout conversions defined in layouts.ts. */
export type Layout = 'transposed' | 'channelsLast';

export interface OpenFile {
  readonly descriptor: number;
  /** Length and time of modification when the file was opened. */
  readonly size: number;
  readonly mtimeMs: number;
  /** Names the file in errors. */
  readonly what: string;
}

export interface TensorLocation {
  readonly file: OpenFile;
  readonly range: readonly [begin: number, end: number];
  /** The shape that the tensor has in the file. */
  readonly shape: readonly number[];
  /** The layout conversions to apply to the stored values, in order. */
  readonly layouts: readonly Layout[];
}

/** Stored forms are not tensor properties, because a copy with different values must not inherit one. */
const forms = new WeakMap<object, StoredForm>();

/** How a tensor is stored; undefined for one that holds its `data` itself. */
export function storedFormOf(tensor: object): StoredForm | undefined {
  return forms.get(tensor);
}

/** Whether the tensor is stored with 16 bits per value. */
export function isStoredAsHalf(tensor: object | undefined): boolean {
  return (storedFormOf(tensor ?? {})?.type ?? 'F32') !== 'F32';
}

/** Caches the last two materialized tensors, so that a loop over `tensor.data[i]` materializes each only once. */
let recent: { readonly tensor: Tensor; readonly data: Float32Array }[] = [];

/** Creates a lazy tensor that calls `make` on access. Its values must not be modified. */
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

/** Writes a tensor's values into a buffer supplied by the caller. */
export interface TensorFiller {
  /** Whether `fill` supports any range. Otherwise it writes the whole tensor at once. */
  readonly isInParts: boolean;
  /** Fills `target` with the values starting at index `from`. */
  fill(target: Float32Array, from: number): void;
}

const fillers = new WeakMap<Tensor, TensorFiller>();

/** Creates a lazy tensor that can be streamed without allocating its own buffer. */
export function filledTensor(shape: readonly number[], form: StoredForm, filler: TensorFiller): Tensor {
  const tensor = largeTensor(shape, form, () => {
    const data = new Float32Array(elementsOf(shape));
    filler.fill(data, 0);
    return data;
  });
  fillers.set(tensor, filler);
  return tensor;
}

/** The number of values per streamed chunk. */
const pieceFloats = 2 ** 18;

/**
 * Streams the values in chunks of whole rows of `columns` values. A chunk is valid only until the next is requested.
 */
export function rowPieces(tensor: Tensor, columns: number): Iterable<Float32Array> {
  const filler = fillers.get(tensor);
  if (!filler) return [tensor.data];
  const all = elementsOf(tensor.shape);
  const length = filler.isInParts ? Math.min(all, Math.ceil(pieceFloats / columns) * columns) : all;
  return withScratch(length, function* (scratch) {
    for (let from = 0; from < all; from += length) {
      const piece = scratch.subarray(0, all - from);
      filler.fill(piece, from);
      yield piece;
    }
  });
}

/** The number of stored bytes converted per streamed chunk. */
const pieceBytes = 2 ** 15;

/**
 * Streams the values as float32, converting in-memory bytes chunk by chunk. A chunk is valid only until the next is
 * requested.
 */
export function* floatPieces(tensor: Tensor): Iterable<Float32Array> {
  const { type, bytes, isTransposed } = storedFormOf(tensor) ?? {};
  if (!type || !bytes || isTransposed) return yield* rowPieces(tensor, 1);
  for (let at = 0; at < bytes.length; at += pieceBytes) yield floatsOfBytes(bytes.subarray(at, at + pieceBytes), type);
}

/** Like floatPieces, but yields little-endian bytes of a type that represents the values exactly. */
export function* bytePieces(tensor: Tensor, type: FloatType = 'F32'): Iterable<Uint8Array> {
  for (const piece of floatPieces(tensor)) yield bytesOfFloats(piece, type);
}

/** Decodes little-endian bytes to float32. Returns a view if they are already aligned float32. */
export function floatsOfBytes(bytes: Uint8Array, type: FloatType): Float32Array {
  if (type !== 'F32') return type === 'F16' ? fromFloat16(bytes) : fromBfloat16(bytes);
  const { buffer, byteOffset, length } = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Float32Array(buffer, byteOffset, length / 4);
}

/** Encodes values as little-endian bytes of a type that represents them exactly. */
export function bytesOfFloats(values: Float32Array, type: FloatType): Uint8Array {
  if (type === 'F32') return viewBytes(values);
  return viewBytes(type === 'F16' ? toFloat16(values) : toBfloat16(values));
}

/** Minimum buffer capacity, so that buffers are rarely outgrown. Only pages that have been written use memory. */
const floatsMin = 2 ** 22;

/** Idle buffers, held weakly so that they can be garbage-collected. */
const spare: WeakRef<ArrayBuffer>[] = [];

/**
 * Runs the generator `use` with exclusive access to `length` uninitialized values from a pool. V8 frees buffers late,
 * so allocating one per tensor while iterating over a model would retain about 100 MB.
 */
function* withScratch<T>(length: number, use: (scratch: Float32Array) => Iterable<T>): Iterable<T> {
  const last = spare.pop()?.deref();
  const isReusable = last !== undefined && last.byteLength >= 4 * length;
  const buffer = isReusable ? last : Buffer.allocUnsafeSlow(4 * Math.max(length, floatsMin)).buffer;
  try {
    yield* use(new Float32Array(buffer, 0, length));
  } finally {
    spare.push(new WeakRef(buffer));
  }
}
