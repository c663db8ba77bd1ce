import assert from 'node:assert/strict';
import { it } from 'node:test';
import { missingGpuAdvice } from './missing-gpu-advice.ts';

it('the hint for a missing GPU differs between a CUDA image, a CPU image and a local installation', () => {
  assert.match(missingGpuAdvice({ isImage: true, hasCuda: true }), /runtimeClassName: nvidia/);
  assert.match(missingGpuAdvice({ isImage: true, hasCuda: false }), /CPU build.*images build --gpu/);
  for (const hasCuda of [true, false]) assert.match(missingGpuAdvice({ isImage: false, hasCuda }), /gpus: 0/);
});
