import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gpuScaling } from '@thaw/plan/gpu-scaling.ts';
import { aLargeGpuJob } from '@thaw/plan/testing/large-gpu-job.ts';
import { defaultTopology } from '@thaw/schedule/step-time.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { gpuScalingLines } from './gpu-scaling-lines.ts';

const golden = goldenFile(import.meta.url);

test('thaw plan prints its multi-GPU time estimates and advice within 80 columns', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 12 } });
  const hardware = { topology: defaultTopology, machine: { cores: 8, gpus: 1 } };
  for (const [name, size, hasPreset] of [
    ['two stages', { parameters: [1e4, 25e6], shards: 2 }, false],
    ['advice for a preset', { parameters: [1e4, 25e6] }, true],
    ['advice for adapters', { parameters: [1e4] }, false],
    ['advice for a large model', { parameters: [400e6] }, false],
    ['advice for short epochs', { stepsPerEpoch: 2, epochs: 200, parameters: [100e6] }, false],
    ['advice for a tiny job', { stepsPerEpoch: 2, epochs: 1, parameters: [100] }, false],
  ] as const) {
    const { hasPreset: _, ...listed } = await aLargeGpuJob(folder, size);
    const prepared = { ...listed, ...(hasPreset && { hasPreset }) };
    const lines = gpuScalingLines(gpuScaling(prepared, hardware), defaultTopology, hasPreset);
    assert.ok(lines.every((line) => line.length <= 80));
    const tableEnd = lines.lastIndexOf('');
    golden(name, lines.slice(name.startsWith('advice') ? tableEnd + 1 : 1));
  }
});
