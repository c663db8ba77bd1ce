import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listGpus } from '../../packages/setup/gpus.mjs';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { checkCudaLibraries, checkGpu } from './gpu-check.ts';

const missing = 'Cannot dlopen some GPU libraries';
for (const [what, gpus, device, withoutGpu, state, found] of [
  ['no GPU', [], 'CPU', null, 'ok', /^none; .*CPU/],
  ['a GPU that only TensorFlow lists', [], 'GPU', null, 'ok', /^one, visible to TensorFlow$/],
  [
    'a usable GPU',
    [h100],
    'GPU',
    null,
    'ok',
    /^NVIDIA H100, compute capability 9\.0, driver 570\.86\.15: visible to Tens/,
  ],
  ['a GPU and a CPU-only TensorFlow build', [h100], 'CPU', null, 'note', /: not visible.*CPU build/],
  [
    'a GPU whose CUDA libraries fail to load',
    [h100],
    'CPU',
    missing,
    'note',
    /: not visible to TensorFlow: Cannot dlopen some/,
  ],
  ['a GPU but no TensorFlow engine', [h100], null, null, 'note', /15: not checked/],
  [
    'an outdated driver',
    [{ ...h100, driver: '470.1', capability: null }],
    'CPU',
    null,
    'note',
    /470\.1 is too old.*525/,
  ],
  [
    'a Blackwell GPU that needs a newer driver',
    [h100, { ...h100, name: 'RTX 5090', capability: '12.0' }],
    'GPU',
    null,
    'note',
    /; RTX 5090.*575/,
  ],
  ['an unsupported Maxwell GPU', [{ ...h100, capability: '5.2' }], 'CPU', null, 'note', /5\.2 is not supported/],
] as const) {
  it(`thaw doctor reports the GPU status of a machine with ${what}`, async (context) => {
    const PATH = await scriptGpus(await temporaryFolder(context), gpus);
    const check = checkGpu({ device, withoutGpu, gpus: listGpus({ PATH }) });
    assert.equal(check.state, state);
    assert.match(check.found, found);
  });
}

it('thaw doctor suggests "gpus: 1" in the job file if the machine has a supported but unused GPU', () => {
  for (const [gpu, device, withoutGpu, downloads] of [
    [h100, 'CPU', null, true],
    [h100, 'CPU', missing, false],
    [h100, null, null, false],
    [{ ...h100, capability: '5.2' }, 'CPU', null, false],
  ] as const) {
    const { advice } = checkGpu({ device, withoutGpu, gpus: [{ ...gpu, uuid: 'GPU-0', memoryBytes: null }] });
    assert.equal(advice?.includes('gpus: 1'), downloads);
  }
});

it('thaw doctor reports on CUDA libraries only for the CUDA build of TensorFlow', () => {
  const states = [undefined, true, false].map((passed) => checkCudaLibraries(passed, '').map(({ state }) => state));
  assert.deepEqual(states, [[], ['ok'], ['missing']]);
});
