// A job whose fast kernels the null driver breaks.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { reportIn } from '../../support/determinism.ts';
import { runThaw } from '../../support/thaw-process.ts';
import { aGpuJob, type GpuJob } from '../train-workload.ts';
import { transformerWorkloads } from '../workloads.ts';

/** The modes that each defect rules out, the mode that remains, and the first reason. */
export const defects: Readonly<Record<string, readonly [CompileMode[], CompileMode, RegExp]>> = {
  'attention:wrong': [['fusedAttention'], 'bfloat16', /relative error/],
  'attention:error': [['fusedAttention'], 'bfloat16', /^TensorFlow: /],
  'attention:crash': [['fusedAttention'], 'bfloat16', /SIGABRT/],
  'bfloat16:wrong': [['fusedAttention', 'bfloat16'], 'off', /relative error/],
  'bfloat16:error': [['fusedAttention', 'bfloat16'], 'off', /^TensorFlow: /],
  'bfloat16:crash': [['fusedAttention', 'bfloat16'], 'off', /SIGABRT/],
};

/** A frozen video transformer with enough patches for fused attention. */
export function aCompiledJob(context: TestContext, settings: NodeJS.ProcessEnv = {}): Promise<GpuJob> {
  const { model, ...workload } = transformerWorkloads.vjepa2;
  const fields = { ...model.fields, input: { frames: 6, framesPerSecond: 10, segments: 1, size: 32 } };
  const stages = [{ name: 'head', trainable: ['head/**'], steps: 2 }];
  return aGpuJob(context, { ...workload, model: { ...model, fields }, stages, trainers: { compile: true } }, settings);
}

export async function assertFallsBack(context: TestContext, defect: string): Promise<GpuJob> {
  const [rejected, mode, reason] = defects[defect] ?? assert.fail(defect);
  const job = await aCompiledJob(context, { NULL_GPU_DEFECT: defect });
  const { status, said } = await runThaw(['run', 'job.yaml', '--out', 'out'], job);
  assert.equal(status, 0, said);
  assert.match(said, /thaw\s+doctor\s+--gpu/);
  const { compilation, engineClass, warnings } = await reportIn(job.out);
  assert.deepEqual([compilation?.rejected.map((one) => one.mode), compilation?.mode], [rejected, mode]);
  assert.match(compilation?.rejected[0]?.reason ?? '', reason);
  assert.equal(engineClass.compileMode ?? 'off', mode);
  assert.match(warnings?.at(-1) ?? '', /thaw doctor --gpu/);
  return job;
}
