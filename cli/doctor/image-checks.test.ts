import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { InstalledImage } from '@thaw/common/environment/installed-image.ts';
import { cachedNatsServer } from '../../packages/setup/locations.mjs';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { imageAdvice } from './check.ts';
import { checkImage } from './image-checks.ts';

/** Checks an image without downloaded components. `broker` is the content of the nats-server file. */
async function check(
  context: TestContext,
  image: Pick<InstalledImage, 'programs' | 'trainerEngines'>,
  broker?: string,
) {
  scriptedModels(context);
  const cwd = await temporaryFolder(context);
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env: { THAW_CACHE: cwd, PATH: cwd } };
  if (broker) await writeFiles('/', { [cachedNatsServer(world.env)]: broker });
  return checkImage({ name: 'thaw', purpose: 'for tests', ...image }, world);
}

const ofAll = ['sharp', 'ffmpeg', 'memory', 'processors', 'cache folder', 'working folder'];

for (const [program, engine, parts, missing] of [
  ['coordinator', 'tensorflow', ['nats-server', ...ofAll, 'S3'], ['nats-server', 'ffmpeg']],
  ['trainer', 'tensorflow', ['TensorFlow engine', 'wasm engine', 'GPU', ...ofAll], ['ffmpeg']],
  ['trainer', 'wasm', ['wasm engine', ...ofAll], ['ffmpeg']],
] as const) {
  it(`thaw doctor in a ${program} image (${engine} engine) checks the components that this image needs`, async (context) => {
    const checks = await check(context, { programs: [program], trainerEngines: [engine] });
    assert.deepEqual(
      checks.map(({ part }) => part),
      ['image', 'Node', ...parts],
    );
    assert.deepEqual(
      checks.filter(({ state }) => state === 'missing').map(({ part, advice }) => [part, advice]),
      missing.map((part) => [part, imageAdvice]),
    );
  });
}

it('thaw doctor in a container advises rebuilding the image if a bundled program does not run', async (context) => {
  const checks = await check(context, { programs: ['coordinator'], trainerEngines: [] }, 'no program');
  const { found = '', advice } = checks.find(({ part }) => part === 'nats-server') ?? {};
  assert.deepEqual([found.endsWith('does not run'), advice], [true, imageAdvice]);
});
