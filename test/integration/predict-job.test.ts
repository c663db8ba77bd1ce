// The prediction Job of the video guide must start wherever the guide's trainers do.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { gpuTolerations } from '@thaw/operator/objects/trainer-size.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

const { spec } = parse(await readFile(path.join(repositoryRoot, 'deploy/k8s/predict-job.yaml'), 'utf8'));

it('the prediction Job tolerates the taints that trainers do, and needs no volume claim or Secret', () => {
  const { tolerations, volumes, containers } = spec.template.spec;
  assert.deepEqual(tolerations, gpuTolerations);
  assert.ok(volumes.every((volume: object) => 'emptyDir' in volume));
  assert.equal(containers[0].envFrom[0].secretRef.optional, true);
});

it('the parts of the prediction Job share no failure limit', () => {
  assert.ok(spec.backoffLimitPerIndex > 0);
  assert.deepEqual([spec.backoffLimit, spec.maxFailedIndexes], [undefined, undefined]);
});
