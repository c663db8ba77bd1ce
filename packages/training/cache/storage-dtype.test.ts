import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { fromFloat16 } from '@thaw/common/tensors/half-precision.ts';
import type { Level } from './level.ts';
import { asStored } from './storage-dtype.ts';

const whole: Level = { key: '', name: 'head/features', rowBytes: 8 };
const half: Level = { ...whole, rowBytes: 4, isHalf: true };

test('float16 features take half the bytes and are read back rounded', () => {
  const features = Float32Array.of(1 / 3, -45);
  const row = viewBytes(asStored(features, half));
  assert.equal(row.length, half.rowBytes);
  assert.deepEqual(fromFloat16(row), Float32Array.of(0.333251953125, -45));
  assert.deepEqual(asStored(features, whole), features);
});

test('a feature that overflows float16 is rejected, naming the field to change', () => {
  assert.deepEqual(asStored(Float32Array.of(65_504), half), Uint16Array.of(0x7bff));
  assert.throws(() => asStored(Float32Array.of(1, -70_000), half), {
    code: 'NonFinite',
    message: /-70000 at head\/features .*65504.*model\.features\.precision to float32/,
  });
});
