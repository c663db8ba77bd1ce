import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { runOnnx } from '../../../test/support/exported/run-onnx.ts';
import { runSavedModel } from '../../../test/support/exported/run-saved-model.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { outputOf } from '../onnx/reading/testing/an-onnx-file.ts';
import { onnxFile } from '../onnx/write-onnx.ts';
import { savedModelFile } from '../saved-model/write-saved-model.ts';
import { modelProgram } from './model-program.ts';
import type { Program } from './program.ts';
import { tinyCausalLm } from './testing/tiny-causal-lm.ts';

before(() => tf.setBackend('cpu'));

for (const [format, write, run] of [
  ['ONNX', (program: Program) => onnxFile(program, {}), runOnnx],
  ['SavedModel', savedModelFile, runSavedModel],
] as const) {
  test(`a text model exported to ${format} accepts sequence lengths other than the training length`, async () => {
    const file = Buffer.concat(write(modelProgram(tinyCausalLm(8), 'prepared')));
    for (const places of [3, 16]) {
      const tokens = { shape: [2, places], data: Float32Array.from({ length: 2 * places }, (_, i) => (7 * i) % 10) };
      const found = tf.tidy(() => {
        const input_ids = tf.tensor([...tokens.data], tokens.shape, 'int32');
        const inputs = new Map(Object.entries({ input_ids, attention_mask: tf.onesLike(input_ids) }));
        return tf.softmax(run(file, inputs).get('logits') as tf.Tensor).dataSync();
      });
      assert.ok(relativeDistance(found, await outputOf(tinyCausalLm(places), tokens)) < 1e-5, `${places} places`);
    }
  });
}
