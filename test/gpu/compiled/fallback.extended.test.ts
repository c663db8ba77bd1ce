// The compilation check under the null driver. matrix.gpu.ts has the other defects.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { eventsOf, runThaw } from '../../support/thaw-process.ts';
import { nullGpu } from '../null-gpu.ts';
import { assertFallsBack } from './defects.ts';

it('a job runs op by op if all bfloat16 kernels give wrong results', async (context) => {
  await assertFallsBack(context, 'bfloat16:wrong');
});

it('a job completes with plain attention if fused attention crashes', async (context) => {
  const { cwd } = await assertFallsBack(context, 'attention:crash');

  await context.test('thaw predict falls back too, after a compile error', async () => {
    const machine = { cwd, ...(await nullGpu(cwd, { NULL_GPU_DEFECT: 'attention:error' })) };
    const { status, stdout, stderr } = await runThaw(
      ['predict', 'out', 'a.mp4', 'b.mp4', '--json', '--compile'],
      machine,
    );
    assert.deepEqual([status, eventsOf(stdout).length], [0, 2], stderr);
    assert.match(stderr, /warning: the model runs compiled in bfloat16,/);
  });

  await context.test('thaw embed uses fused attention on a healthy GPU', async () => {
    const machine = { cwd, ...(await nullGpu(cwd)) };
    const { status, said } = await runThaw(['embed', 'out', 'a.mp4', 'b.mp4', '--out', 'v.npy', '--compile'], machine);
    assert.equal(status, 0, said);
    const fused = (await machine.calls()).filter((calls) =>
      calls.some(({ counters }) => counters['flops attention bf16']),
    );
    assert.equal(fused.length, 2, 'the trial and the run');
  });
});
