// No result of cuDNN's attention can be computed without a GPU, so its calls are compared with those of JAX.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { nullGpu } from '../null-gpu.ts';
import { attentionCalls } from './attention-calls.ts';

const here = path.join(repositoryRoot, 'test/gpu/compiled');

async function runCases(context: TestContext) {
  const gpu = await nullGpu(await temporaryFolder(context), { NULL_GPU_TIMING: '1' });
  const options = { cwd: here, env: { ...process.env, ...gpu.env } };
  await promisify(execFile)(process.execPath, ['--import', 'tsx', './run-attention.ts'], options);
  const folder = gpu.env.NULL_GPU_PROGRAMS as string;
  const programs = (ending: string): string[] =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.includes('.region_') && name.endsWith(ending))
      .sort()
      .map((name) => readFileSync(path.join(folder, name), 'utf8'));
  return { gpu, programs };
}

it("fused attention has JAX's operands, layouts and configuration, and a deterministic backward pass", async (context) => {
  const { gpu, programs } = await runCases(context);
  const expected = JSON.parse(readFileSync(path.join(here, 'jax-attention.golden.json'), 'utf8'));
  assert.deepEqual(programs('before_optimizations.txt').map(attentionCalls), expected);
  assert.match(programs('gpu_after_optimizations.txt')[0] ?? '', /SoftmaxBackward.*"force_deterministic":true/);

  await context.test("the backward pass gets the workspace of cuDNN's formula", () => {
    const [, bytes] = /u8\[(\d+)\].*SoftmaxBackward/.exec(programs('gpu_after_optimizations.txt')[0] ?? '') ?? [];
    // The frontend adds a few buffers that are linear in the length.
    const share = Number(bytes) / (2 * 6 * 16 * 832 ** 2);
    assert.ok(share >= 1 && share < 1.2, bytes);
  });

  await context.test('the null driver charges the program its roofline', async () => {
    const { counters } = (await gpu.calls()).flat().find(({ name }) => name.startsWith('graph')) ?? assert.fail();
    const elements = 6 * 16 * 784 * 64;
    // Attention has two matmuls forward and five backward. Four operands and three gradients are converted,
    // and the six lengths are filled in.
    const [flops, bytes] = [7 * 2 * elements * 784, 7 * (4 + 2) * elements + 6 * 4];
    assert.deepEqual([counters['flops attention bf16']?.[1], counters.launch?.[1]], [flops, bytes]);
    // The backward pass is limited by memory: it moves eight tensors, and writes and reads its workspace.
    const backwardBytes = 2 * (8 * elements + 2 * 6 * 16 * 832 ** 2);
    const nanoseconds = ((2 / 7) * flops) / 312e3 + (backwardBytes + bytes) / 1555;
    assert.ok(Math.abs(Number(counters['busy ns']?.[1]) / nanoseconds - 1) < 0.01);
  });
});
