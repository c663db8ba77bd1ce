import assert from 'node:assert/strict';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import { chosenTensorflow, engineDirectory, platformName } from '../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { imageAdvice } from './check.ts';
import { checkEngines, checkImageEngines } from './engine-checks.ts';

const env = { PATH: '/nowhere', THAW_TENSORFLOW_GPU: '0' };

for (const [cpuFeatures, found] of [
  ['avx2', '2.19, CPU features: avx2'],
  ['', '2.19, CPU features: unknown'],
] as const) {
  it(`thaw doctor describes the TensorFlow build as "${found}"`, async (context) => {
    scriptedModels(context, {
      async describe() {
        return { description: { engineClass: { version: '2.19', cpuFeatures } as never, withoutGpu: null } };
      },
    });
    const [tensorflow] = await checkImageEngines(env, true);
    assert.deepEqual(tensorflow, { part: 'TensorFlow engine', state: 'ok', found });
  });
}

it('thaw doctor fails the check of an engine that cannot be loaded, and shows the load error', async (context) => {
  scriptedModels(context, { describe: ({ engine }) => Promise.reject(new Error(`no ${engine}`)) });
  const [tensorflow, wasm] = await checkImageEngines(env, true);
  const missing = { state: 'missing', advice: imageAdvice };
  assert.deepEqual(tensorflow, { part: 'TensorFlow engine', found: 'does not load: no tensorflow', ...missing });
  assert.deepEqual(wasm, { part: 'wasm engine', found: 'does not load: no wasm', ...missing });
});

it('thaw doctor finds an installed TensorFlow even if THAW_WITHOUT_TENSORFLOW turns off its download', {
  skip: engineUnavailableReason(env) ?? false,
}, async (context) => {
  scriptedModels(context);
  const without = { ...env, THAW_CACHE: await temporaryFolder(context), THAW_WITHOUT_TENSORFLOW: '1' };
  await makeStubEngine(without);
  assert.equal((await checkEngines(without))[0]?.state, 'ok');
});

it("thaw doctor shows the wasm engine's version and whether TensorFlow sees a GPU", async (context) => {
  const engineClass = { version: '4.22', cpuFeatures: 'simd', device: 'GPU' } as never;
  scriptedModels(context, { describe: () => ({ description: { engineClass, withoutGpu: null } }) });
  const [, wasm, gpu] = await checkImageEngines(env, true);
  assert.match(wasm?.found ?? '', /^4\.22, simd; /);
  assert.match(gpu?.found ?? '', /^one, visible/);
});

/** Makes a stub engine of sparse files with the right sizes, in the cache folder that `env` names. */
async function makeStubEngine(env: NodeJS.ProcessEnv): Promise<void> {
  const engine = engineDirectory(env);
  for (const [name, bytes] of Object.entries(chosenTensorflow(env).wheels[platformName()]?.libraryBytes ?? {})) {
    const library = path.join(engine, 'tensorflow', name);
    await mkdir(path.dirname(library), { recursive: true });
    await writeFile(library, '');
    await truncate(library, bytes);
  }
}
