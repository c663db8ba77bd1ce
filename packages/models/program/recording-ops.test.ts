import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { runOnnx } from '../../../test/support/exported/run-onnx.ts';
import { runSavedModel } from '../../../test/support/exported/run-saved-model.ts';
import { onnxFile } from '../onnx/write-onnx.ts';
import { savedModelFile } from '../saved-model/write-saved-model.ts';
import { samples } from './dynamic-axes.ts';
import type { Value } from './program.ts';
import { startRecording } from './recording.ts';
import { recordingOps } from './recording-ops.ts';
import { inputValue } from './values.ts';

before(() => tf.setBackend('cpu'));

const tokens = 5;
const x = inputValue({ name: 'x', shape: [samples, 2, 4] });
const ops = recordingOps(startRecording({ input: x, tokens }));
const table = ops.tensor2d([1, 4, 9, 16, 25, 36], [2, 3]);

// biome-ignore format: a table
const cases: readonly (readonly [what: string, value: Value, expected: unknown])[] = [
  ['joined along the last axis', ops.concat([x, x], -1), [[[1, 2, 3, 4, 1, 2, 3, 4], [5, 6, 7, 8, 5, 6, 7, 8]]]],
  ['the second half', ops.split(x, 2, 2)[1] as Value, [[[3, 4], [7, 8]]]],
  ['means of rows', ops.mean(x, -1), [[2.5, 6.5]]],
  ['the largest of columns', ops.max(x, 1, true), [[[5, 6, 7, 8]]]],
  ['means along the first axis', ops.mean(table, 0), [8.5, 14.5, 22.5]],
  ['a row of a constant', ops.slice(table, [1, 0], [1, 3]), [[16, 25, 36]]],
  ['a column of a constant', ops.slice(table, [0, 1], [2, 1]), [[4], [25]]],
  ['roots of a constant', ops.neg(ops.sqrt(table)), [[-1, -2, -3], [-4, -5, -6]]],
  ['a constant within limits', ops.minimum(ops.maximum(table, 5), 20), [[5, 5, 9], [16, 20, 20]]],
  ['a row less a constant', ops.sub(ops.tensor1d([1, 2, 3]), table), [[0, -2, -6], [-15, -23, -33]]],
  ['a constant and a column', ops.add(table, ops.tensor2d([100, 200], [2, 1])), [[101, 104, 109], [216, 225, 236]]],
  ['the first columns of a constant', ops.slice(table, [0, 0], [2, 2]), [[1, 4], [16, 25]]],
  ['a column that is broadcast with a row', ops.mul(ops.max(x, 2, true), ops.tensor1d([1, 10])), [[[4, 40], [8, 80]]]],
  ['axes that are moved twice', ops.transpose(ops.transpose(x, [0, 2, 1]), [1, 0, 2]), [[[1, 5]], [[2, 6]], [[3, 7]], [[4, 8]]]],
  ['rows by rows', ops.matMul(x, ops.slice(x, [0, 1, 0], [samples, 1, 4]), false, true), [[[70], [174]]]],
  ['one pair of matrices', ops.matMul(ops.reshape(table, [1, 2, 3]), ops.tensor([1, 0, 2], [1, 1, 3]), false, true), [[[19], [88]]]],
];

test('tensor operations exported to ONNX and SavedModel compute the expected values', () => {
  const outputs = Object.fromEntries(cases.map(([, value], i) => [`y${i}`, value]));
  const program = { dynamicAxes: new Map([[samples, 'batch']]), inputs: [x], outputs };
  tf.tidy(() => {
    const given = new Map([['x', tf.tensor([1, 2, 3, 4, 5, 6, 7, 8], [1, 2, 4])]]);
    const ofOnnx = runOnnx(Buffer.concat(onnxFile(program, {})), given);
    for (const found of [ofOnnx, runSavedModel(Buffer.concat(savedModelFile(program)), given)]) {
      for (const [i, [what, { shape }, expected]] of cases.entries()) {
        const y = found.get(`y${i}`);
        assert.deepEqual(
          [y?.arraySync(), y?.shape],
          [expected, shape.map((size) => (size === samples ? 1 : size))],
          what,
        );
      }
    }
  });
});

test('export tracing omits no-ops, such as a cast to the same type', () => {
  assert.equal(ops.concat([x]), x);
  assert.equal(ops.cast(x, 'float32'), x);
  assert.equal(ops.transpose(ops.transpose(x, [1, 2, 0]), [2, 0, 1]), x);
});

test('export supports a causal attention mask, but rejects other constant masks', () => {
  const matrix = (at: (row: number, column: number) => number): number[] =>
    Array.from({ length: tokens * tokens }, (_, i) => at(Math.floor(i / tokens), i % tokens));
  const [later, earlier] = [
    matrix((row, column) => (column > row ? -9 : 0)),
    matrix((row, column) => (column < row ? -9 : 0)),
  ];
  assert.equal(ops.tensor(later, [tokens, tokens]).producer.kind, 'operation');
  assert.throws(() => ops.tensor(earlier, [tokens, tokens]), { code: 'NotSupported' });
  assert.throws(() => ops.tensor(new Float32Array(2 * tokens * tokens), [2, tokens, tokens]), { code: 'NotSupported' });
});

test('an ONNX export outputs channels-first feature maps even if its input is channels-last', () => {
  const pixels = inputValue({ name: 'x', shape: [samples, 1, 2, 3] });
  const kernel = ops.tensor4d([1, 10, 1, 10, 1, 10], [1, 1, 3, 2]);
  const y = ops.depthwiseConv2d(pixels, kernel, [1, 1], 'valid');
  assert.deepEqual(y.shape, [samples, 1, 2, 6]);
  const file = onnxFile(
    { dynamicAxes: new Map([[samples, 'batch']]), inputs: [pixels], outputs: { y }, takesChannelsLast: true },
    {},
  );
  const found = tf.tidy(() =>
    runOnnx(Buffer.concat(file), new Map([['x', tf.tensor([1, 2, 3, 4, 5, 6], [1, 1, 2, 3])]]))
      .get('y')
      ?.dataSync(),
  );
  assert.deepEqual([...(found ?? [])], [1, 4, 10, 40, 2, 5, 20, 50, 3, 6, 30, 60]);
});
