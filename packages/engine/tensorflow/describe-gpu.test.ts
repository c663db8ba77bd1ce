import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeGpu, type LoadFunctions } from './describe-gpu.ts';

const attributes = new Map([
  [16, 114],
  [75, 9],
  [76, 0],
]);

/** NVIDIA's libraries, as far as they are asked: each function fills in its result. */
const functions: Readonly<Record<string, (...given: never[]) => void>> = {
  'libcuda.so.1 cuDeviceGet': (device: Int32Array) => device.fill(0),
  'libcuda.so.1 cuDeviceGetAttribute': (value: Int32Array, attribute: number) => {
    value.fill(attributes.get(attribute) ?? -1);
  },
  'libcuda.so.1 cuDeviceGetName': (name: Buffer) => void name.write('NVIDIA H100 PCIe\0'),
  'libcublas.so.12 cublasGetProperty': (part: number, value: Int32Array) => value.fill([12, 9, 1][part] ?? -1),
  'libcudnn.so.9 cudnnGetProperty': (part: number, value: Int32Array) => value.fill([9, 3, 0][part] ?? -1),
};

const load: LoadFunctions = (file) => (declaration) => {
  const name = `${file} ${/(\w+)\(/.exec(declaration)?.[1]}`;
  return (functions[name] ?? assert.fail(name)) as (...given: unknown[]) => unknown;
};

const withDriver = (version: string) =>
  Promise.resolve(`NVRM version: NVIDIA UNIX x86_64 Kernel Module  ${version}  Thu Jan 23 2025\nGCC version: 12.2.0`);

test('the GPU description includes the model, driver, library versions and TF32 setting', async () => {
  const driverInfo = withDriver('570.86.15');
  const h100 =
    'NVIDIA H100 PCIe, compute capability 9.0, 114 multiprocessors, driver 570.86.15, cuBLAS 12.9.1, cuDNN 9.3.0';
  assert.equal(await describeGpu(load, { allowsTf32: false, driverInfo }), h100);
  assert.equal(await describeGpu(load, { allowsTf32: true, driverInfo }), `${h100}, TF32`);
});

test('a driver that is too old for the GPU is rejected', async () => {
  await assert.rejects(describeGpu(load, { allowsTf32: true, driverInfo: withDriver('550.54') }), {
    code: 'EngineUnavailable',
    message: /H100.*550\.54.*555/,
  });
});
