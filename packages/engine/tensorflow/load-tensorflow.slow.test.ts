import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import files from 'node:fs';
import { it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { replace } from '@thaw/cli/testing/scripted-processes.ts';
import { compiledScript } from '../../../test/support/compiled-script.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { loadTensorflow } from './load-tensorflow.ts';

const skip = await skipWithoutTensorflow();

const program = `
import { createEngine } from '@thaw/engine/create-engine.ts';
const { engineClass } = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
console.log(engineClass.device);
`;

const products = `
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '@thaw/engine/create-engine.ts';
process.on('SIGWINCH', () => {});
await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
await tf.setBackend('tensorflow');
const [a, b] = [tf.ones([98, 1024]), tf.ones([1024, 2048])];
console.log('computing');
const end = performance.now() + 4000;
while (performance.now() < end) tf.tidy(() => tf.matMul(a, b).dataSync());
`;

it('TensorFlow keeps computing while the process receives signals', { skip }, async (context) => {
  const child = spawn(process.execPath, [await compiledScript(context, products)]);
  const ended = new Promise((resolve) => child.once('exit', (...how) => resolve(how)));
  await new Promise((resolve) => child.stdout.once('data', resolve));
  const signals = setInterval(() => child.kill('SIGWINCH'), 1);
  const how = await ended;
  clearInterval(signals);
  assert.deepEqual(how, [0, null]);
});

it("a process that uses TensorFlow exits without crashing while TensorFlow's threads are still running", {
  skip,
}, async (context) => {
  const args = [await compiledScript(context, program)];
  const { stdout } = await promisify(execFile)(process.execPath, args); // throws for a signal
  assert.equal(stdout, 'CPU\n');
});

const options = { kind: 'tensorflow', threads: 1, gpus: 0 } as const;
const ofIntel = 'avx avx2 fma avx512f avx512_vnni avx512_bf16 amx_tile amx_bf16';

for (const [line, features] of [
  [`flags\t\t: fpu ${ofIntel} sse2`, ofIntel],
  ['flags\t\t: fma avx2 avx512bw', 'avx2 fma'],
  ['Features\t: fp asimd sve2 sve', 'asimd sve'],
] as const) {
  it(`the engine's fingerprint lists the CPU features ${features}`, { skip }, async (context) => {
    withCpuInfo(context, `processor\t: 0\n${line}\nbugs\t\t: avx\n`);
    const { version, ...rest } = await loadTensorflow(options);
    assert.deepEqual(rest, { engine: 'tensorflow', device: 'CPU', cpuFeatures: features, threads: 1, gpu: '' });
    assert.doesNotMatch(version, /bfloat16/);
  });
}

it("the engine's fingerprint records that matmuls use bfloat16", { skip }, async (context) => {
  withCpuInfo(context, `flags\t\t: ${ofIntel}`);
  assert.match((await loadTensorflow({ ...options, products: 'bfloat16' })).version, /, products in bfloat16$/);
});

function withCpuInfo(context: TestContext, text: string): void {
  const { readFileSync } = files;
  replace(context, files, 'readFileSync', (...given: Parameters<typeof readFileSync>) =>
    given[0] === '/proc/cpuinfo' ? text : readFileSync(...given),
  );
}
