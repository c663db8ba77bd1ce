// Checks that `thaw plan` expects the GPU examples to get faster with more GPUs. It downloads their models and datasets.

import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import type { GpuScaling } from '@thaw/plan/gpu-scaling.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { runThaw } from '../support/thaw-process.ts';

for (const example of ['digits-gpu', 'camera-moves-gpu']) {
  it(`thaw plan estimates that examples/${example}.yaml speeds up from 1 to 2 to 4 GPUs`, async (context) => {
    const args = [
      'plan',
      path.join(repositoryRoot, 'examples', `${example}.yaml`),
      '--cores-per-trainer',
      '1',
      '--json',
    ];
    const { stdout } = await runThaw(args, { cwd: await temporaryFolder(context) });
    const { estimates } = (JSON.parse(stdout) as { readonly gpuScaling: GpuScaling }).gpuScaling;
    for (const placement of ['machine', 'nodes']) {
      const placed = estimates.filter((one) => one.placement === placement);
      const [one, two, four] = placed.map(
        ({ gpus, advised, configured }) => (gpus === 1 ? advised : configured).seconds,
      );
      assert.ok(one && two && four && two < 0.9 * one && four < 0.9 * two, `${placement}: ${[one, two, four]}`);
    }
  });
}
