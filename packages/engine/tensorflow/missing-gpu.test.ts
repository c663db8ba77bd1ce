import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { hasGpu } from './graph.ts';
import { loadTensorflow, tensorflowBackend, whyNoGpu } from './load-tensorflow.ts';

const skip = await skipWithoutTensorflow();

const said = [
  'I0000 00:00:1797902941.340988   10355 cpu_feature_guard.cc:227] This TensorFlow binary is optimized.',
  "W0000 00:00:1797902941.341521   10355 dso_loader.cc:55] Could not load dynamic library 'libcudnn.so.9'; dlerror: none",
  'W0000 00:00:1797902941.341522   10355 gpu_device.cc:2430] Cannot dlopen some GPU libraries. Please make sure they are there.',
  'Skipping registering GPU devices...',
  'Cannot dlopen some GPU libraries.',
  'failed call to cuInit: UNKNOWN ERROR (303)',
  'Ignoring visible gpu device, which is a fourth reason',
];

it('the reason why TensorFlow finds no GPU is extracted from its verbose log', async (context) => {
  const folder = await temporaryFolder(context);
  const say = `if (process.env.TF_CPP_MIN_LOG_LEVEL === '0') console.error(${JSON.stringify(said.join('\n'))})`;
  const load = 'module.exports = { load: () => ({ func: () => () => null }) };';
  await writeFiles(folder, { 'telling.cjs': `${load} ${say}`, 'silent.cjs': load });
  assert.equal(
    await whyNoGpu({}, 'a library', path.join(folder, 'telling.cjs')),
    "Could not load dynamic library 'libcudnn.so.9'; dlerror: none; Cannot dlopen some GPU libraries; failed call to cuInit: UNKNOWN ERROR (303)",
  );
  assert.equal(await whyNoGpu({}, 'a library', path.join(folder, 'silent.cjs')), null);
  assert.equal(await whyNoGpu({}, null, path.join(folder, 'telling.cjs')), null);
});

/** Loading changes the environment too, so that the test gets a copy of it. */
function setForTest(context: TestContext, variables: NodeJS.ProcessEnv): void {
  const { env } = process;
  process.env = { ...env, ...variables };
  context.after(() => {
    process.env = env;
  });
}

it('a trainer that requests a GPU fails instead of falling back to the CPU if no GPU is available', {
  skip,
}, async (context) => {
  setForTest(context, { CUDA_VISIBLE_DEVICES: '' });
  await assert.rejects(loadTensorflow({ kind: 'tensorflow', threads: 1, gpus: 1 }), {
    code: 'EngineUnavailable',
    message: /^trainers\.gpus is 1, .*\(no GPU is left.*gpus: 0/,
    data: { reason: 'no GPU is left for this trainer' },
  });
});

it('the error for a missing TensorFlow library gives the reason', async (context) => {
  setForTest(context, { THAW_CACHE: await temporaryFolder(context), THAW_WITHOUT_TENSORFLOW: '1' });
  await assert.rejects(loadTensorflow({ kind: 'tensorflow', threads: 1, gpus: 0 }), {
    code: 'SetupMissing',
    message: /\(THAW_WITHOUT_TENSORFLOW .*`thaw doctor`/,
  });
});

it('a GPU is detected even if it is not the first device that TensorFlow lists', { skip }, async (context) => {
  setForTest(context, {});
  await loadTensorflow({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const hasGpuAmong = (...kinds: string[]): boolean =>
    hasGpu({
      ...tensorflowBackend().library,
      TF_DeviceListCount: () => kinds.length,
      TF_DeviceListType: (_, index) => kinds[index] as string,
    });
  assert.deepEqual([hasGpuAmong('CPU'), hasGpuAmong('CPU', 'GPU')], [false, true]);
});
