// The plan and the null driver against V-JEPA 2's LoRA steps on a real H200 (docs/benchmarks.md).

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { gpuBackwardSeconds } from '@thaw/plan/gpu-times.ts';
import { gpuProfiles } from '@thaw/schedule/cost-constants.ts';
import { prepareFolder } from '../../bench/compile/prepared-step.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { largeVideoWorkload } from './full-size.ts';
import { nullGpu } from './null-gpu.ts';
import { timedGpu } from './timed-gpu.ts';
import { writeWorkload } from './workloads.ts';

/** Milliseconds per clip. Launches limit the first case, and kernels the last two. */
const measured = [
  { segments: 1, microBatch: 2, milliseconds: 18.2 },
  { segments: 3, microBatch: 2, milliseconds: 15.4 },
  { segments: 3, microBatch: 8, milliseconds: 11.8 },
  { segments: 1, microBatch: 24, milliseconds: 4.0 },
];

function assertNear(found: number, expected: number): void {
  assert.ok(Math.abs(found / expected - 1) <= 0.25, `found ${found} ms, measured ${expected} ms`);
}

async function writeJob(folder: string, segments: number, microBatch: number): Promise<void> {
  const workload = largeVideoWorkload({ input: { size: 224, frames: 8, segments } });
  await writeWorkload(folder, { ...workload, train: { ...workload.train, microBatch } });
}

for (const { segments, microBatch, milliseconds } of measured) {
  it(`the plan predicts ${microBatch} clips of ${segments} segments per call within 25%`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeJob(folder, segments, microBatch);
    const prepared = await prepareFolder(folder, ['trainers.compile=true']);
    const lora = prepared.stages[1] ?? assert.fail('no LoRA stage');
    const { checkpoints: _, ...stage } = lora.stage;
    const seconds = gpuBackwardSeconds({ ...prepared, gpuProfile: gpuProfiles.h200 }, { ...lora, stage });
    context.diagnostic(`${(1000 * seconds) / microBatch} ms`);
    assertNear((1000 * seconds) / microBatch, milliseconds);
  });
}

it('the null driver predicts two clips of three segments per call within 25%', async (context) => {
  const folder = await temporaryFolder(context);
  await writeJob(folder, 3, 2);
  const { env } = await nullGpu(folder, { ...timedGpu(gpuProfiles.h200), NULL_GPU_CAPABILITY: '9.0' });
  const member = path.join(import.meta.dirname, '../../bench/compile/gpu-step-member.ts');
  const args = ['--import', 'tsx', member, folder, 'fusedAttention'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } });
  const { step } = JSON.parse(stdout.trim().split('\n').at(-1) as string);
  context.diagnostic(`${step} ms`);
  assertNear(step, 15.4);
});
