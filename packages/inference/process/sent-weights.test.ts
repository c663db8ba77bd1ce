import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { largeTensor, smallFloatsMax, type TensorLocation } from '@thaw/common/tensors/large-tensor.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { openSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { asReceived, asSent, descriptorsOf } from './sent-weights.ts';

test('a large tensor is passed to the inference process as a file location instead of being copied', async (context) => {
  const file = path.join(await temporaryFolder(context), 'model.safetensors');
  const large = { shape: [2, smallFloatsMax], data: Float32Array.from({ length: 2 * smallFloatsMax }, (_, i) => i) };
  const small = { shape: [1], data: Float32Array.of(7) };
  await writeFile(file, writeSafetensors(new Map(Object.entries({ large, small }))));
  const weights = openSafetensors(file, file);
  await rm(file);
  const descriptors = descriptorsOf(weights);
  const sent = structuredClone(asSent(transposed(weights.get('large') as Tensor), descriptors));
  assert.ok('location' in sent);
  assert.deepEqual([descriptors.length, sent.location.file.descriptor], [1, 4]);
  // This process has the file under its first number.
  const here = { ...sent.location.file, descriptor: descriptors[0] as number };
  const { shape, data } = asReceived({ ...sent, location: { ...sent.location, file: here } });
  assert.deepEqual({ shape, data }, transposed(large));
  assert.deepEqual(asReceived(asSent(weights.get('small') as Tensor, descriptors)), small);
});

test('tensors from the same weights file share one file descriptor in the inference process', () => {
  const lyingIn = (descriptor?: number): Tensor => {
    const location = descriptor && ({ file: { descriptor } } as TensorLocation);
    return largeTensor([1], { type: 'F16', ...(location && { location }) }, () => Float32Array.of(7));
  };
  const weights = new Map([30, 20, 30, undefined].map((descriptor, i) => [`${i}`, lyingIn(descriptor)]));
  const descriptors = descriptorsOf(weights);
  const sent = Array.from(weights.values(), (tensor) => asSent(tensor, descriptors));
  assert.deepEqual(descriptors, [30, 20]);
  assert.deepEqual(
    sent.map((one) => ('location' in one ? one.location.file.descriptor : [...one.data])),
    [4, 5, 4, [7]],
  );
});
