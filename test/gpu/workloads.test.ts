import assert from 'node:assert/strict';
import { it } from 'node:test';
import { torchFamilies, transformerFamilies } from '@thaw/models/families.ts';
import { imageConfigs, transformerWorkloads } from './workloads.ts';

it('the GPU test matrix has a training job for every model family', () => {
  assert.deepEqual(Object.keys(transformerWorkloads).sort(), transformerFamilies.map(({ type }) => type).sort());
  const names = new Set(Object.values(imageConfigs).flatMap((config) => Object.values(config)));
  const missing = torchFamilies
    .map(({ timm, transformers = [] }) => [...Object.keys(timm), ...transformers.map(({ type }) => type)])
    .filter((family) => !family.some((name) => names.has(name)));
  assert.deepEqual(missing, []);
});
