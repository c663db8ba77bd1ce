import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { compiledScript } from '../../../../test/support/compiled-script.ts';
import { skipWithoutTensorflow } from '../../../../test/support/tensorflow.ts';

const skip = await skipWithoutTensorflow();

const program = `
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
const { engineClass } = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
console.log(engineClass.device);
`;

const products = `
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
process.on('SIGWINCH', () => {});
await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
await tf.setBackend('tensorflow');
const [a, b] = [tf.ones([98, 1024]), tf.ones([1024, 2048])];
console.log('computing');
const end = performance.now() + 4000;
while (performance.now() < end) tf.tidy(() => tf.matMul(a, b).dataSync());
`;

it('computes on while signals come', { skip }, async (context) => {
  const child = spawn(process.execPath, [await compiledScript(context, products)]);
  const ended = new Promise((resolve) => child.once('exit', (...how) => resolve(how)));
  await new Promise((resolve) => child.stdout.once('data', resolve));
  const signals = setInterval(() => child.kill('SIGWINCH'), 1);
  const how = await ended;
  clearInterval(signals);
  assert.deepEqual(how, [0, null]);
});

it('lets the process end by itself, while threads of the library still run', { skip }, async (context) => {
  const args = [await compiledScript(context, program)];
  const { stdout } = await promisify(execFile)(process.execPath, args); // throws for a signal
  assert.equal(stdout, 'CPU\n');
});
