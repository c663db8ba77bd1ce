// Compiled jobs for `npm run test:gpu`: every task and model family, every defect, and the large video job on every GPU
// generation.

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { taskNames } from '@thaw/common/task-names.ts';
import { reportIn } from '../../support/determinism.ts';
import { largeVideoWorkload } from '../full-size.ts';
import { aGpuJob, trainOnGpu } from '../train-workload.ts';
import { detrWorkload, imageWorkloads, taskWorkload, transformerWorkloads, type Workload } from '../workloads.ts';
import { deviationOf, float32ErrorMax } from './compare-modes.ts';
import { assertFallsBack, defects } from './defects.ts';

const concurrency = 2;
const tasks = Object.fromEntries(taskNames.map((task) => [task, taskWorkload(task)]));
const compiled = ['--set', 'trainers.compile=true'];

function withModelFields(workload: Workload, fields: object): Workload {
  return { ...workload, model: { ...workload.model, fields: { ...workload.model.fields, ...fields } } };
}

/**
 * Among millions of activations, rounding changes which input some max poolings select, and with it a gradient by up to
 * 1.2%. The whole gradients of these models get a wider bound.
 */
const hasManyMaxPoolings = (name: string): boolean => /^(VGG|builtin:(vgg\d+|inceptionV3))$/.test(name);
const maxPoolingErrorMax = 0.02;

/**
 * The usual bound holds for those models with fewer activations. VGG gets small images, or trains only the dense layers,
 * which need 224 pixels. InceptionV3 does not accept such small images, so it trains only its 11 mixed blocks.
 */
function withFewerActivations(name: string, workload: Workload): Workload {
  const last = (blocks: number) => ({ name: 'last', trainable: [`last(${blocks})`], steps: 2 });
  if (name === 'VGG') return { ...workload, stages: [last(1)] };
  if (name === 'builtin:inceptionV3') return { ...workload, stages: [last(11)] };
  return name.startsWith('builtin:vgg') ? withModelFields(workload, { input: { size: 32 } }) : workload;
}

/** One ReLU whose input is rounded to the other side of zero changes the gradients below it by up to 2.3%. */
const reluErrorMax = 0.05;

/** That depends on the samples and the CPU, whereas a wrong kernel is also wrong for other samples of the same shape. */
async function assertEqualInFloat32(context: TestContext, workload: Workload): Promise<void> {
  const { error } = await deviationOf(context, workload, 'float32');
  if (error < float32ErrorMax) return;
  assert.ok(error < reluErrorMax);
  assert.ok((await deviationOf(context, workload, 'float32', 2)).error < float32ErrorMax);
}

describe("compiled in float32, results equal those of TensorFlow's own kernels", () => {
  for (const [name, workload] of Object.entries({
    ...tasks,
    ...transformerWorkloads,
    ...imageWorkloads,
    DETR: detrWorkload,
    'VGG convolutions': withModelFields(imageWorkloads.VGG as Workload, { cut: 'block5_pool', input: { size: 32 } }),
  })) {
    it(name, async (context) => {
      await assertEqualInFloat32(context, withFewerActivations(name, workload));
      if (hasManyMaxPoolings(name))
        assert.ok((await deviationOf(context, workload, 'float32')).error < maxPoolingErrorMax);
    });
  }
});

it('the pretrained V-JEPA 2 passes the check in bfloat16 with a wide margin, though its whole gradient would not', async (context) => {
  const { error } = await deviationOf(context, largeVideoWorkload({ input: { size: 112, segments: 1 } }), 'bfloat16');
  assert.ok(error > float32ErrorMax && error < 0.1);
});

describe('a job trains on the GPU in its fastest mode', { concurrency }, () => {
  const { vit, dinov2, videomae, xclip, bert, llama, gemma2 } = transformerWorkloads;
  const cnn = taskWorkload('imageClassification');
  for (const [name, workload] of Object.entries({ vit, dinov2, videomae, xclip, bert, llama, gemma2, cnn })) {
    it(name, async (context) => {
      const job = await aGpuJob(context, workload);
      await trainOnGpu(job, ...compiled);
      assert.deepEqual((await reportIn(job.out)).compilation?.rejected, []);
    });
  }
});

describe('a job falls back from a defect', { concurrency }, () => {
  for (const defect of Object.keys(defects))
    it(defect, async (context) => void (await assertFallsBack(context, defect)));
});

describe('the large video job compiles for compute capability', { concurrency }, () => {
  for (const capability of ['7.5', '8.0', '8.9', '9.0', '10.0', '12.0']) {
    it(capability, async (context) => {
      const job = await aGpuJob(context, largeVideoWorkload({ cut: 'block_2_add2' }), {
        NULL_GPU_CAPABILITY: capability,
      });
      const { counters } = await trainOnGpu(job, ...compiled);
      const { compilation, stages } = await reportIn(job.out);
      const mode = { '7.5': 'float32', '10.0': 'bfloat16', '12.0': 'bfloat16' }[capability] ?? 'fusedAttention';
      assert.deepEqual([compilation?.mode, 'flops attention bf16' in counters], [mode, mode === 'fusedAttention']);
      assert.ok(Number(stages[1]?.history[0]?.tflopsPerGpu) > 0);
    });
  }
});
