import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { TensorflowBackend } from './backend.ts';
import type { Library } from './library.ts';

const skip = await skipWithoutTensorflow();

it('repeated tf.fill calls each return the requested value, including -0 and infinities', {
  skip,
}, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  for (const value of [1, 2, -0, 0, Infinity, -Infinity]) {
    assert.deepEqual([...tf.fill([2], value).dataSync()], [value, value]);
  }
});

it('the backend frees a buffer when its last reference is disposed', { skip }, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const sum = tf.tidy(() => tf.add(tf.tensor1d([1, 2]), tf.tensor1d([10, 20])));
  const { dataId } = sum;
  tf.backend().incRef(dataId);
  assert.deepEqual([tf.backend().refCount(dataId), tf.backend().disposeData(dataId)], [2, false]);
  assert.deepEqual([...(await sum.data())], [11, 22]);
  sum.dispose();
  assert.equal(tf.backend().refCount(dataId), 0);
});

it('the TensorFlow backend accepts a tensor that the JavaScript backend created', { skip }, async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const made = tf.tensor2d([[1, 2, 3]]);
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  assert.deepEqual(
    tf.tidy(() => tf.neg(made).arraySync()),
    [[-1, -2, -3]],
  );
  made.dispose();
});

it("the backend's operation cache evicts the least recently used entry beyond 512 entries", () => {
  const [types, closed] = [[] as string[], [] as unknown[]];
  // A library that computes nothing. A session is known by the type of its operation.
  const functions: Partial<Record<string | symbol, unknown>> = {
    TF_NewOperation: (_graph: unknown, type: string) => types.push(type),
    TF_NewSession: () => types.at(-1),
    TF_DeleteSession: (session: unknown) => closed.push(session),
  };
  const backend = new TensorflowBackend(new Proxy({}, { get: (_, name) => functions[name] ?? (() => 0) }) as Library);
  const run = (type: string) => backend.operation({ type, inputs: [], outputs: 0 });
  for (let i = 0; i < 512; i++) run(`${i}`);
  run('0');
  assert.deepEqual([types.length, closed], [512, []]);
  for (const type of ['new', '1']) run(type);
  assert.deepEqual([types.slice(512), closed], [['new', '1'], ['1', '2']]); // biome-ignore format: a table
});
