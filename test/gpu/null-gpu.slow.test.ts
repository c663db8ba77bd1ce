import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { compiledScript } from '../support/compiled-script.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { nullGpu } from './null-gpu.ts';

const faultyOps = `
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
await createEngine({ kind: 'tensorflow', threads: 1, gpus: 1 });
const integers = tf.ones([2, 2], 'int32');
for (const [type, ...inputs] of [
  ['MatMul', integers, integers],
  ['Conv2D', tf.ones([1, 2, 2, 1]), tf.ones([1, 1, 1, 1])],
  ['ResizeNearestNeighborGrad', tf.ones([1, 4, 4, 1]), { shape: [2], values: Int32Array.of(2, 2) }],
]) {
  const attributes = type === 'Conv2D' ? { strides: [1, 1, 1, 1], padding: 'SAME', _kernel: 'absent' } : {};
  try { tensorflowBackend().operation({ type, inputs, attributes }); } catch {}
}
`;

it('the mock GPU driver detects ops that fall back to the CPU or lack a deterministic GPU kernel', async (context) => {
  const { env, observed } = await nullGpu(await temporaryFolder(context));
  await promisify(execFile)(process.execPath, [await compiledScript(context, faultyOps)], {
    env: { ...process.env, ...env },
  });
  const problems = (await observed()).problems.join('\n');
  for (const expected of [/MatMul ran on the CPU/, /No OpKernel was registered/, /deterministic GPU implementation/]) {
    assert.match(problems, expected);
  }
});
