// The full GPU matrix of `npm run test:gpu`: every task, model family and GPU generation. CI runs jobs.slow.test.ts.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { taskNames } from '@thaw/common/task-names.ts';
import { aGpuJob, trainOnGpu } from './train-workload.ts';
import { detrWorkload, imageWorkloads, taskWorkload, transformerWorkloads } from './workloads.ts';

const concurrency = 2;

describe('every task trains on the GPU', { concurrency }, () => {
  for (const task of taskNames) {
    it(task, async (context) => void (await trainOnGpu(await aGpuJob(context, taskWorkload(task)))));
  }
});

describe('every model family trains on the GPU', { concurrency }, () => {
  for (const [name, workload] of Object.entries({ ...transformerWorkloads, ...imageWorkloads, DETR: detrWorkload })) {
    it(name, async (context) => void (await trainOnGpu(await aGpuJob(context, workload))));
  }
});

describe('mixed precision on the GPU', { concurrency }, () => {
  for (const [task, counter] of [
    ['videoClassification', 'flops conv bf16'],
    ['chat', 'flops gemm bf16'],
  ] as const) {
    it(`${task} trains with bfloat16 kernels`, async (context) => {
      const { counters } = await trainOnGpu(
        await aGpuJob(context, taskWorkload(task)),
        '--set',
        'trainers.products=bfloat16',
      );
      assert.ok(counters[counter], Object.keys(counters).join());
    });
  }
});

describe('a job on the oldest supported driver for its GPU', { concurrency }, () => {
  const drivers = {
    '6.0': '525.60',
    '7.5': '525.60',
    '8.0': '525.60',
    '9.0': '555.42',
    '10.0': '575.51',
    '12.0': '575.51',
  };
  for (const [capability, driver] of Object.entries(drivers)) {
    it(`trains on a GPU of compute capability ${capability}`, async (context) => {
      const settings = { NULL_GPU_CAPABILITY: capability, NULL_GPU_DRIVER: driver };
      const { gpu } = await trainOnGpu(await aGpuJob(context, taskWorkload('keypointDetection'), settings));
      assert.ok(gpu.includes(`compute capability ${capability},`), gpu);
      assert.equal(gpu.endsWith('TF32'), Number(capability) >= 8);
    });
  }
});
