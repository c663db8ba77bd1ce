import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { h100, scriptGpus } from '../../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type Build, chosenDevice, type DeviceChoice, inferenceGpusOption } from './device-choice.ts';

interface Case extends Partial<DeviceChoice> {
  readonly build?: Build;
  readonly env?: NodeJS.ProcessEnv;
}

/** Chooses on a machine whose first GPU is unsupported. */
async function choose(context: TestContext, { build = 'cuda', env, engine = 'auto', gpus }: Case) {
  const cwd = await temporaryFolder(context);
  const PATH = await scriptGpus(cwd, [{ ...h100, name: 'GTX 980', capability: '5.2' }, h100, h100]);
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env: { PATH, ...env } };
  return { ...chosenDevice({ engine, gpus }, world, () => build), stderr: world.stderrText() };
}

const silent = /^$/;
const chosen: readonly (readonly [Case, gpu: string | undefined, stderr: RegExp])[] = [
  [{}, 'GPU-1', /^.*H100.*--gpus 0.*\n$/],
  [{ env: { CUDA_VISIBLE_DEVICES: 'GPU-2,GPU-1' } }, 'GPU-2', /H100/],
  [{ gpus: 1, build: 'cpu' }, 'GPU-1', silent],
  [{ build: 'cpu' }, undefined, /^warning: .*--gpus 1 to download/],
  [{ build: 'cpuImage' }, undefined, /^warning: .*images build --gpu/],
  [{ gpus: 0 }, undefined, silent],
  [{ engine: 'wasm' }, undefined, silent],
  [{ env: { PATH: '/nowhere' } }, undefined, silent],
  [{ env: { THAW_TENSORFLOW_GPU: '0' } }, undefined, silent],
];
for (const [given, gpu, expected] of chosen) {
  it(`inference selects ${gpu ?? 'the CPU'} on a GPU machine with the settings ${JSON.stringify(given)}`, async (context) => {
    const { gpus, env, stderr } = await choose(context, given);
    assert.deepEqual([gpus, env.CUDA_VISIBLE_DEVICES], [gpu ? 1 : 0, gpu]);
    assert.match(stderr, expected);
  });
}

const refused: readonly (readonly [Case, RegExp])[] = [
  [{ env: { CUDA_VISIBLE_DEVICES: '' } }, /^--gpus 1: .*no usable GPU.*--gpus 0/],
  [{ env: { CUDA_VISIBLE_DEVICES: 'GPU-0' } }, /GTX 980/],
  [{ env: { THAW_TENSORFLOW_GPU: '0' } }, /THAW_TENSORFLOW_GPU/],
  [{ engine: 'wasm' }, /--engine wasm/],
  [{ build: 'cpuImage' }, /CPU build/],
  [{ build: 'none' }, /not available/],
];
for (const [given, message] of refused) {
  it(`inference rejects --gpus 1 if the settings ${JSON.stringify(given)} leave no usable GPU`, (context) =>
    assert.rejects(choose(context, { ...given, gpus: 1 }), { code: 'EngineUnavailable', message }));
}

it('--gpus accepts only 0 and 1', () => {
  const parse = (text: string) => inferenceGpusOption().parseArg?.(text, 0);
  assert.deepEqual(['0', '1'].map(parse), [0, 1]);
  for (const text of ['2', 'all', '']) assert.throws(() => parse(text), { code: 'commander.invalidArgument' });
});
