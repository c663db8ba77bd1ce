import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { buildGraph } from './graph.ts';
import { tensorflowBackend } from './load-tensorflow.ts';
import { isLargeMatmul, withBfloat16Matmul } from './mixed-precision.ts';

const lacksThem = !readFileSync('/proc/cpuinfo', 'utf8').includes('_bf16') && 'the CPU has no bfloat16';
const skip = (await skipWithoutTensorflow()) || lacksThem;

test('mixed precision computes large matmuls in bfloat16 and small ones in float32', {
  skip,
}, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const { library } = tensorflowBackend();
  const firstOfProduct = (rows: number, products: 'float32' | 'bfloat16'): number => {
    const graph = buildGraph(library, products);
    const filled = (shape: [number, number], value: number) =>
      graph.constant({ shape, values: new Float32Array(shape[0] * shape[1]).fill(value) });
    // bfloat16 has eight significant bits, so it rounds this value up to 1 + 1/128.
    const session = graph.open([], graph.operation('MatMul', [filled([rows, 16], 1 + 3 / 512), filled([16, 16], 1)]));
    const [{ pointer, values }] = session.run([]) as [ReturnType<typeof session.run>[number]];
    const [first = 0] = values;
    library.TF_DeleteTensor(pointer);
    session.dispose();
    graph.dispose();
    return Number(first);
  };
  assert.equal(firstOfProduct(16, 'bfloat16'), 16 + 16 / 128);
  assert.equal(firstOfProduct(15, 'bfloat16'), 16 + 48 / 512);
  assert.equal(firstOfProduct(16, 'float32'), 16 + 48 / 512);
});

test('bfloat16 matmuls are rejected on a CPU or GPU without hardware support', () => {
  const engine = { engine: 'tensorflow', version: '2', device: 'CPU', threads: 1, gpu: '' } as const;
  const on = (cpuFeatures: string, gpu = '') => withBfloat16Matmul({ ...engine, cpuFeatures, gpu }).version;
  for (const version of [
    on('avx2 avx512_bf16'),
    on('amx_bf16'),
    on('avx2', 'A, compute capability 12.0, 9'),
    on('', 'compute capability 8.0'),
  ])
    assert.equal(version, '2, products in bfloat16');
  assert.throws(() => on('avx2 avx512f'), {
    code: 'EngineUnavailable',
    message: /CPU with avx2 avx512f/,
  });
  assert.throws(() => on(''), /CPU with no known features/);
  assert.throws(() => on('amx_bf16', 'T4, compute capability 7.5'), /found T4, .*expected a compute capability of 8/);
});

test('only convolutions, their gradients and large matmuls use bfloat16', () => {
  const large = [{ shape: [16, 16] }, { shape: [16, 16] }];
  const products = ['Conv2D', 'Conv2DBackpropInput', 'Conv2DBackpropFilter', 'MatMul'];
  const types = [...products, 'DepthwiseConv2dNative', 'BatchMatMulV2', 'Add'];
  assert.deepEqual(
    types.filter((type) => isLargeMatmul(type, large)),
    products,
  );
  assert.equal(isLargeMatmul('MatMul', [{ shape: [16, 16] }, { shape: [16, 15] }]), false);
});
