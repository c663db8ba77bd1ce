// Reads a GGUF file according to the specification (github.com/ggml-org/ggml, docs/gguf.md).

import assert from 'node:assert/strict';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { GgufSettings, GgufValue } from '../gguf-file.ts';

export function readGguf(file: Buffer): { readonly settings: GgufSettings; readonly tensors: Map<string, Tensor> } {
  let at = 0;
  const next = (bytes: number): Buffer => {
    at += bytes;
    return file.subarray(at - bytes, at);
  };
  const [uint32, int32, float32] = [
    () => next(4).readUInt32LE(),
    () => next(4).readInt32LE(),
    () => next(4).readFloatLE(),
  ];
  const uint64 = (): number => Number(next(8).readBigUInt64LE());
  const text = (): string => next(uint64()).toString();
  const times = <T>(length: number, read: () => T): T[] => Array.from({ length }, read);
  const lists: Readonly<Record<number, () => GgufValue>> = {
    5: () => ({ wholes: times(uint64(), int32) }),
    6: () => ({ floats: times(uint64(), float32) }),
    8: () => ({ texts: times(uint64(), text) }),
  };
  const typed = (readers: typeof lists): GgufValue => (readers[uint32()] ?? assert.fail('an unknown type'))();
  const values: typeof lists = {
    4: () => ({ whole: uint32() }),
    6: () => ({ float: float32() }),
    7: () => next(1)[0] === 1,
    8: text,
    9: () => typed(lists),
  };
  assert.deepEqual([next(4).toString(), uint32()], ['GGUF', 3]);
  const [tensorCount, settingCount] = [uint64(), uint64()];
  const settings = Object.fromEntries(times(settingCount, () => [text(), typed(values)]));
  const listed = times(tensorCount, () => [text(), times(uint32(), uint64).reverse(), uint32(), uint64()] as const);
  const start = Math.ceil(at / 32) * 32;
  const tensors = listed.map(([name, shape, type, offset]): [string, Tensor] => {
    assert.deepEqual([type, offset % 32], [0, 0], `${name} is float32, and aligned`);
    at = start + offset;
    return [name, { shape, data: Float32Array.from({ length: shape.reduce((a, b) => a * b) }, float32) }];
  });
  return { settings, tensors: new Map(tensors) };
}
