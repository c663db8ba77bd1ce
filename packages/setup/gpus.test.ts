import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { gpuProblem, listGpus } from './gpus.mjs';
import { shellPrograms } from './testing/shell-programs.ts';

test('GPU detection lists the GPUs even if the driver does not report compute capabilities', async (context) => {
  const old = { name: 'Tesla K80', driver: '470.1', capability: null };
  assert.deepEqual(listGpus({ PATH: await scriptGpus(await temporaryFolder(context), [old]) }), [
    { uuid: 'GPU-0', ...old, memoryBytes: null },
  ]);
});

test('no GPUs are listed if nvidia-smi fails', async (context) => {
  const { PATH } = await shellPrograms(context, { 'nvidia-smi': 'echo no driver; exit 9' });
  assert.deepEqual(listGpus({ PATH }), []);
});

test('Pascal to Blackwell GPUs are supported, each with a minimum driver version', () => {
  for (const [driver, capability, problem] of [
    ['525.0', '6.0', /^null$/],
    ['525.0', '8.9', /^null$/],
    ['555.42', '9.0', /^null$/],
    ['575.51', '10.0', /^null$/],
    ['575.51', '12.1', /^null$/],
    ['570.1', null, /^null$/],
    ['524.9', '8.0', /524\.9.* 525 /],
    ['550.54', '9.0', /550\.54.* 555 /],
    ['570.1', '12.0', /570\.1.* 575 /],
    ['580.1', '5.2', /capability 5\.2/],
    ['580.1', '13.0', /capability 13\.0/],
  ] as const) {
    assert.match(String(gpuProblem({ driver, capability })), problem);
  }
});
