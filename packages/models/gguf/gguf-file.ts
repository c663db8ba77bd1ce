// Writes GGUF version 3, the llama.cpp container: typed metadata, the tensor index, then the tensor data aligned to 32
// bytes. All numbers are little-endian.

import { invariant } from '@thaw/common/errors/thaw-error.ts';

/** A metadata value. GGUF distinguishes integers (`whole`, `wholes`) from floats, and readers reject the wrong type. */
export type GgufValue =
  | string
  | boolean
  | { readonly whole: number }
  | { readonly float: number }
  | { readonly texts: readonly string[] }
  | { readonly wholes: readonly number[] }
  | { readonly floats: readonly number[] };

export type GgufSettings = Readonly<Record<string, GgufValue>>;

export interface GgufTensor {
  readonly name: string;
  /** Shape in PyTorch order: the last dimension is the row length. */
  readonly shape: readonly number[];
  /** Yields the values in chunks. Called during writing, so only one tensor is in memory at a time. */
  values(): Iterable<Float32Array>;
}

const version = 3;
const alignmentBytes = 32;
const valueTypes = { uint32: 4, int32: 5, float32: 6, bool: 7, string: 8, array: 9 } as const;
/** The tensor type GGML_TYPE_F32. */
const float32Tensor = 0;

/** Yields the bytes of the file in chunks. */
export function* ggufChunks(settings: GgufSettings, tensors: readonly GgufTensor[]): Generator<Uint8Array> {
  const entries = Object.entries(settings);
  const headerParts = [Buffer.from('GGUF'), uint32(version), uint64(tensors.length), uint64(entries.length)];
  for (const [key, value] of entries) headerParts.push(text(key), encodeValue(value));
  let offset = 0;
  for (const { name, shape } of tensors) {
    const sizes = shape.toReversed().map(uint64);
    headerParts.push(text(name), uint32(shape.length), ...sizes, uint32(float32Tensor), uint64(offset));
    offset += bytesOf(shape) + padding(bytesOf(shape)).length;
  }
  const header = Buffer.concat(headerParts);
  yield header;
  yield padding(header.length);
  for (const { name, shape, values } of tensors) {
    let written = 0;
    for (const { buffer, byteOffset, byteLength } of values()) {
      yield new Uint8Array(buffer, byteOffset, byteLength);
      written += byteLength;
    }
    invariant(written === bytesOf(shape), `the data length of ${name} matches its shape`);
    yield padding(written);
  }
}

function bytesOf(shape: readonly number[]): number {
  return shape.reduce((product, size) => product * size, Float32Array.BYTES_PER_ELEMENT);
}

function padding(bytes: number): Uint8Array {
  return new Uint8Array((alignmentBytes - (bytes % alignmentBytes)) % alignmentBytes);
}

function encodeValue(value: GgufValue): Buffer {
  const one = (type: number, content: Uint8Array): Buffer => Buffer.concat([uint32(type), content]);
  const list = (type: number, length: number, content: Uint8Array): Buffer =>
    one(valueTypes.array, Buffer.concat([uint32(type), uint64(length), content]));
  if (typeof value === 'string') return one(valueTypes.string, text(value));
  if (typeof value === 'boolean') return one(valueTypes.bool, Uint8Array.of(Number(value)));
  if ('whole' in value) return one(valueTypes.uint32, uint32(value.whole));
  if ('float' in value) return one(valueTypes.float32, Buffer.from(Float32Array.of(value.float).buffer));
  if ('texts' in value) return list(valueTypes.string, value.texts.length, Buffer.concat(value.texts.map(text)));
  if ('wholes' in value)
    return list(valueTypes.int32, value.wholes.length, Buffer.from(Int32Array.from(value.wholes).buffer));
  return list(valueTypes.float32, value.floats.length, Buffer.from(Float32Array.from(value.floats).buffer));
}

function text(content: string): Buffer {
  const bytes = Buffer.from(content);
  return Buffer.concat([uint64(bytes.length), bytes]);
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

function uint64(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
}
