import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { compileGraphs } from './compile-graph.ts';
import { tensorflowBackend } from './load-tensorflow.ts';

const skip = await skipWithoutTensorflow();
const size = 5000;

for (const isBrief of [false, true]) {
  it(`a graph compiled for ${isBrief ? 'short-lived' : 'long-lived'} use still runs after the caller disposes of its weights`, {
    skip,
  }, async () => {
    await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    const backend = tensorflowBackend();
    const weights = tf.tensor1d(Float32Array.from({ length: size }, (_, i) => i));
    const program = compileGraphs(backend, { isBrief })<number>((feed) => {
      const ones = tf.tensor1d(new Float32Array(size).fill(1));
      const factor = feed((given) => tf.scalar(given));
      return [tf.add(tf.mul(weights, factor), tf.add(weights, ones))];
    });
    assert.equal(program.run(2)[0]?.[10], 31);
    weights.dispose();
    assert.equal(program.run(3)[0]?.[size - 1], 4 * (size - 1) + 1);
    assert.equal(backend.refCount(weights.dataId), isBrief ? 1 : 0);
    program.dispose();
    assert.equal(backend.refCount(weights.dataId), 0);
  });
}

it('running a compiled graph leaves no POSIX signals blocked on the calling thread', { skip }, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const program = compileGraphs(tensorflowBackend())<number>((feed) => [feed((given) => tf.scalar(given))]);
  program.run(1);
  program.dispose();
  const [, blocked] = /^SigBlk:\s+(\w+)$/m.exec(readFileSync('/proc/thread-self/status', 'latin1')) ?? [];
  assert.equal(BigInt(`0x${blocked}`), 0n);
});

it("running a compiled graph frees the run's input and output tensors", { skip }, async ({ mock }) => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const backend = tensorflowBackend();
  const givenBack = mock.method(backend.library, 'trimHeap', () => undefined).mock;
  const program = compileGraphs(backend)<number>((feed) => [feed((given) => tf.scalar(given))]);
  program.run(1);
  const deleted = mock.method(backend.library, 'TF_DeleteTensor').mock;
  const into = new Float32Array(1);
  program.run(2, [into]);
  assert.deepEqual([into[0], deleted.callCount(), givenBack.callCount()], [2, 2, 1], 'its input and its output');
  program.dispose();
});
