import assert from 'node:assert/strict';
import { it } from 'node:test';
import { h100, scriptGpus } from '../../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { chooseGpus } from './choose-gpus.ts';

const t4 = { ...h100, name: 'Tesla T4', capability: '7.5' };

for (const [machine, gpus, chosen] of [
  ['one GPU', [h100], ['GPU-0', 'GPU-0']],
  ['two different GPUs', [h100, t4], ['GPU-0', 'GPU-0']],
  ['a second GPU of the same model', [h100, t4, h100], ['GPU-0', 'GPU-2']],
] as const) {
  it(`the GPU self-test places its two trainers on ${chosen.join(' and ')} if the machine has ${machine}`, async (context) => {
    assert.deepEqual(chooseGpus({ PATH: await scriptGpus(await temporaryFolder(context), gpus) }, null), chosen);
  });
}

it('the GPU self-test explains why no GPU is usable, such as an outdated driver', async (context) => {
  const PATH = await scriptGpus(await temporaryFolder(context), [{ ...h100, driver: '535.1' }]);
  for (const [env, message] of [
    [{ PATH }, /^no GPU to test: nvidia-smi .*driver 535\.1 is too old[^;]*$/],
    [{ THAW_TENSORFLOW_GPU: '0' }, /^no GPU to test: THAW_TENSORFLOW_GPU=0[^;]*$/],
    [{ THAW_WITHOUT_TENSORFLOW: '1' }, /THAW_WITHOUT_TENSORFLOW/],
  ] as const) {
    assert.throws(() => chooseGpus(env, null), { code: 'EngineUnavailable', message });
  }
  assert.throws(() => chooseGpus({}, { name: 'thaw', programs: ['cli'] }), {
    code: 'NotSupported',
    message: /thaw-trainer/,
  });
});
