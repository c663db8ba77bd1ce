import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewBytes } from '../data/view-bytes.ts';
import { fromBfloat16, fromFloat16, toFloat16 } from './half-precision.ts';

const bytesOf = (...words: readonly number[]) => Uint8Array.from(words.flatMap((word) => [word & 255, word >> 8]));

test('float16 and bfloat16 decode exactly, including subnormals and infinities', () => {
  const halves = [0x3c00, 0xc000, 0x3555, 0x0001, 0x0400, 0x7bff, 0xfc00];
  const values = [1, -2, 0.333251953125, 2 ** -24, 2 ** -14, 65504, Number.NEGATIVE_INFINITY];
  assert.deepEqual([...fromFloat16(bytesOf(...halves))], values);
  assert.ok(Number.isNaN(fromFloat16(bytesOf(0x7e00))[0]));
  assert.deepEqual([...fromBfloat16(bytesOf(0x3f80, 0xc020, 0xff80))], [1, -2.5, Number.NEGATIVE_INFINITY]);
});

test('float32 is rounded to the nearest float16, with ties to even', () => {
  const halves = Uint16Array.from({ length: 0x7c00 }, (_, half) => half);
  const values = fromFloat16(viewBytes(halves));
  assert.deepEqual(toFloat16(values), halves);
  // Beyond the largest number the next one would be 65,536, which is infinite.
  const ties = values.map((value, half) => (value + (values[half + 1] ?? 65_536)) / 2);
  const beside = (step: number) => new Float32Array(new Uint32Array(ties.buffer).map((bits) => bits + step).buffer);
  const next = halves.map((half) => half + 1);
  const even = halves.map((half) => half + (half % 2));
  assert.deepEqual([beside(-1), ties, beside(1)].map(toFloat16), [halves, even, next]);
  const odd = Float32Array.of(-2, -1e-30, -1e30, Number.NaN);
  assert.deepEqual([...fromFloat16(viewBytes(toFloat16(odd)))], [-2, -0, Number.NEGATIVE_INFINITY, Number.NaN]);
});
