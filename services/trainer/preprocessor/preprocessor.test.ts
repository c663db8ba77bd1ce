import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LoadBlock } from '@thaw/training/cache/input-level.ts';
import { skippingFailures } from './preprocessor.ts';

const failing =
  (code: 'Internal' | 'OutOfMemory' | 'BucketUnavailable'): LoadBlock =>
  async (refs) => {
    if (refs[0]?.index !== 0) throw new ThawError(code, 'failed');
    return { input: new Uint8Array(4), present: [true] };
  };
const options = {
  rowBytes: 4,
  fileOf: ({ index }: { index: number }) => `${index}.mp4`,
  log: { warn: () => undefined },
};
const sample = (index: number) => [{ set: 'train', index, view: 0 } as const];

it('leaves a clip that cannot be encoded to the trainers, unless sixteen fail in a row', async () => {
  const load = skippingFailures(failing('Internal'), options);
  for (let i = 0; i < 32; i++) assert.deepEqual((await load(sample((i + 16) % 16))).present, [i % 16 === 0]);
  await assert.rejects(load(sample(16)), { code: 'Internal' });
});

it('outlasts a video that exhausts the memory, however many clips it has', async () => {
  const load = skippingFailures(failing('OutOfMemory'), { ...options, fileOf: () => 'long.mp4' });
  for (let i = 1; i < 40; i++) assert.deepEqual((await load(sample(i))).present, [false]);
});

it('fails with any other error', async () => {
  await assert.rejects(skippingFailures(failing('BucketUnavailable'), options)(sample(1)), {
    code: 'BucketUnavailable',
  });
});
