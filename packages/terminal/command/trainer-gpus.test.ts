import assert from 'node:assert/strict';
import { it } from 'node:test';
import { h100, scriptGpus } from '../../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { assignGpus, availableGpu, availableGpus, gpuEnvironment } from './trainer-gpus.ts';

const nobody = { PATH: '/nowhere' };

it('each trainer is assigned one GPU from nvidia-smi', async (context) => {
  const PATH = await scriptGpus(await temporaryFolder(context), [h100, h100]);
  const gpus = assignGpus(2, { PATH });
  const seen = [0, 1, 2].map((place) => gpuEnvironment(gpus, place).CUDA_VISIBLE_DEVICES);
  assert.deepEqual(seen, ['GPU-0', 'GPU-1', '']); // the third came by `thaw scale`
  assert.throws(() => assignGpus(3, { PATH }), {
    code: 'EngineUnavailable',
    message: /^trainers\.gpus: 3 trainers.*--trainers 2/,
  });
});

for (const [named, trainers, dealt] of [
  ['3,1', 2, ['3', '1']],
  ['GPU-a, MIG-b', 1, ['GPU-a', 'MIG-b']],
  ['0,0', 2, ['0', '0']],
  ['0,-1,1', 1, ['0']],
  ['0,-1,1', 2, /CUDA_VISIBLE_DEVICES=0,-1,1 selects 1 .*--trainers 1/],
  ['', 2, /CUDA_VISIBLE_DEVICES= selects no .*--gpus 0/],
] as const) {
  it(`with CUDA_VISIBLE_DEVICES=${named} and a trainer count of ${trainers}, the assigned GPUs are ${dealt instanceof RegExp ? 'none' : dealt}`, () => {
    const env = { ...nobody, CUDA_VISIBLE_DEVICES: named };
    if (dealt instanceof RegExp) assert.throws(() => assignGpus(trainers, env), dealt);
    else assert.deepEqual(assignGpus(trainers, env), dealt);
  });
}

it('an unsupported GPU is never assigned, even if the user selects it, and the error gives the reason', async (context) => {
  const maxwell = { ...h100, name: 'GTX 980', capability: '5.2' };
  const PATH = await scriptGpus(await temporaryFolder(context), [maxwell, h100]);
  assert.deepEqual(assignGpus(1, { PATH }), ['GPU-1']);
  assert.throws(() => assignGpus(2, { PATH }), /GTX 980: .*5\.2.*--trainers 1/);
  assert.throws(() => assignGpus(1, { PATH, CUDA_VISIBLE_DEVICES: 'GPU-0' }), /GTX 980: .*5\.2.*--gpus 0/);
});

it('a GPU that the user has disabled through the environment is not available', async (context) => {
  const PATH = await scriptGpus(await temporaryFolder(context), [h100]);
  assert.equal(availableGpu({ PATH })?.name, h100.name);
  for (const ruledOut of [{ THAW_TENSORFLOW_GPU: '0' }, { CUDA_VISIBLE_DEVICES: '-1' }]) {
    assert.equal(availableGpu({ PATH, ...ruledOut }), null);
    assert.throws(() => assignGpus(1, { PATH, ...ruledOut }), { code: 'EngineUnavailable' });
  }
});

it('on a machine with mixed GPU models, only GPUs of the same model as the first are available to trainers', async (context) => {
  const PATH = await scriptGpus(await temporaryFolder(context), [h100, h100, { ...h100, name: 'NVIDIA H200' }]);
  assert.equal(availableGpus({ PATH }).length, 2);
  assert.equal(availableGpus({ PATH, CUDA_VISIBLE_DEVICES: 'GPU-0,GPU-0' }).length, 1);
});
