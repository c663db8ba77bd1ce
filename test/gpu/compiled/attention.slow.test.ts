// No result of cuDNN's attention can be computed without a GPU, so its calls are compared with those of JAX.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../../services/setup/locations.mjs';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { nullGpu } from '../null-gpu.ts';
import { attentionCalls } from './attention-calls.ts';

it("fused attention has JAX's operands, layouts and configuration, and a deterministic backward pass", async (context) => {
  const here = path.join(repositoryRoot, 'test/gpu/compiled');
  const gpu = await nullGpu(await temporaryFolder(context), { NULL_GPU_TIMING: '1' });
  const options = { cwd: here, env: { ...process.env, ...gpu.env } };
  await promisify(execFile)(process.execPath, ['--import', 'tsx', './run-attention.ts'], options);
  const folder = gpu.env.NULL_GPU_PROGRAMS as string;
  const programs = (ending: string): string[] =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.includes('.region_') && name.endsWith(ending))
      .sort()
      .map((name) => readFileSync(path.join(folder, name), 'utf8'));
  const expected = JSON.parse(readFileSync(path.join(here, 'jax-attention.golden.json'), 'utf8'));
  assert.deepEqual(programs('before_optimizations.txt').map(attentionCalls), expected);
  assert.match(programs('gpu_after_optimizations.txt')[0] ?? '', /SoftmaxBackward.*"force_deterministic":true/);

  await context.test('the null driver charges the program its roofline', async () => {
    const { counters } = (await gpu.calls()).flat().find(({ name }) => name.startsWith('graph')) ?? assert.fail();
    const elements = 6 * 16 * 784 * 64;
    // Attention has two matmuls forward and five backward. Four operands and three gradients are converted.
    const [flops, bytes] = [7 * 2 * elements * 784, 7 * (4 + 2) * elements];
    assert.deepEqual([counters['flops attention bf16']?.[1], counters.launch?.[1]], [flops, bytes]);
    assert.ok(Math.abs(Number(counters['busy ns']?.[1]) / (flops / 312e3 + bytes / 1555) - 1) < 0.01);
  });
});
