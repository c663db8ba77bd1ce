import assert from 'node:assert/strict';
import fs from 'node:fs';
import { chmod, readFile, truncate } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { version } from '@thaw/common/system/version.ts';
import { parse } from 'yaml';
import { engineUnavailableReason } from '../../../packages/setup/engine.mjs';
import { cachedFfmpeg, chosenTensorflow, engineDirectory, repositoryRoot } from '../../../packages/setup/locations.mjs';
import { shellPrograms } from '../../../packages/setup/testing/shell-programs.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { replace } from '../../testing/scripted-processes.ts';
import { imagesCommand } from './images.ts';

const versionTag = version.replace('+', '_');

/**
 * It has every image and pushes nowhere. The digest of an image is the last part of its name. Only the trainer image's
 * tag dev names an image of another build.
 */
const podman = `#!/bin/sh
[ "$5" != localhost/thaw-trainer:dev ] || echo other
[ "$1" = push ] || exit 0
echo "$4 $5" >> "\${0%/*}/pushed"
echo "sha256:\${4##*/}" > "$3"
`;

async function images(context: TestContext, ...args: string[]) {
  const cwd = await folderWith(context, { podman });
  await chmod(path.join(cwd, 'podman'), 0o755);
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env: { PATH: cwd } };
  const command = imagesCommand(world);
  for (const one of command.commands) one.exitOverride().configureOutput({ writeErr: () => undefined });
  await command.parseAsync(args, { from: 'user' });
  return world;
}

const pushing = ['push', 'registry.test:5000/team', '--with', 'podman', '--overlay', 'ours'];

it('k8s images push writes a Kustomize overlay pinned to the digests of the pushed images', async (context) => {
  const world = await images(context, ...pushing, '--tag', 'v1.2');
  const read = (name: string) => readFile(path.join(world.cwd, name), 'utf8');
  const names = ['thaw', 'thaw-trainer'];
  const pushed = names.map((name) => `localhost/${name}:v1.2 docker://registry.test:5000/team/${name}:v1.2\n`);
  assert.equal(await read('pushed'), pushed.join(''));
  const [image, trainerImage] = names.map((name) => `registry.test:5000/team/${name}@sha256:${name}:v1.2`);
  assert.equal(world.stdoutText(), `${image}\n${trainerImage}\n\nnext: thaw k8s install --overlay ours\n`);
  const { resources, patches } = parse(await read('ours/kustomization.yaml'));
  assert.deepEqual(parse(patches[0].patch).data, { image, trainerImage });
  assert.equal(path.resolve(world.cwd, 'ours', resources[0]), path.join(repositoryRoot, 'deploy/k8s/base'));
});

it('k8s images push --json prints the pushed image references and the path of the Kustomize overlay', async (context) => {
  const world = await images(context, ...pushing, '--json');
  assert.deepEqual(JSON.parse(world.stdoutText()), {
    images: ['thaw', 'thaw-trainer'].map((name) => `registry.test:5000/team/${name}@sha256:${name}:dev`),
    overlay: path.join(world.cwd, 'ours/kustomization.yaml'),
  });
});

it("k8s images push also pushes an image's version tag, unless that tag points to a different build", async (context) => {
  const world = await images(context, ...pushing);
  const pushed = await readFile(path.join(world.cwd, 'pushed'), 'utf8');
  assert.deepEqual(pushed.match(/(?<=team\/).+/g), ['thaw:dev', `thaw:${versionTag}`, 'thaw-trainer:dev']);
});

for (const [what, args, message] of [
  ['a registry with a scheme', pushing.with(1, 'https://registry.test'), /expected HOST, HOST:PORT or HOST\/PATH/],
  ['a registry that ends in a slash', pushing.with(1, 'registry.test/'), /expected HOST, HOST:PORT or HOST\/PATH/],
  ['a tag that begins with a dot', [...pushing, '--tag', '.a'], /"\.a"; .*letters, digits/],
  ['a tag of 129 characters', [...pushing, '--tag', 'a'.repeat(129)], /at most 128/],
  ['an overlay that is a file', pushing.with(5, 'podman'), /writing --overlay/],
  [
    'its own base as the overlay',
    pushing.with(3, 'buildah').with(5, path.join(repositoryRoot, 'deploy/k8s/base')),
    /its input/,
  ],
  ['a builder that is not installed', ['build', '--with', 'buildah'], /builder: buildah/],
] as const) {
  it(`k8s images rejects ${what}`, (context) => assert.rejects(images(context, ...args), { message }));
}

it('k8s images build builds the main and trainer images with the given --base and --tag', async (context) => {
  // This podman has every image, so that no parts are laid out.
  const { folder, calls } = await shellPrograms(context, { podman: '', 'nats-server': 'echo v2.15.1' });
  const env = { PATH: folder, THAW_CACHE: folder, THAW_WITHOUT_TENSORFLOW: '1' };
  await writeFiles('/', { [cachedFfmpeg(env)]: '' });
  replace(context, fs, 'cpSync', () => undefined);
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env };
  await imagesCommand(world).parseAsync('build --with podman --base node:24 --tag v1 --json'.split(' '), {
    from: 'user',
  });
  const names = ['localhost/thaw:v1', 'localhost/thaw-trainer:v1'];
  assert.deepEqual(JSON.parse(world.stdoutText()), { images: names });
  const called = await calls();
  assert.deepEqual(
    called.flatMap((call) => /^podman build .* --tag (\S+)/.exec(call)?.[1] ?? []),
    names,
  );
  assert.ok(!called.some((call) => call.startsWith('podman tag')));
  assert.ok(called.includes('podman image inspect --format {{.Id}} node:24'));
  assert.match(world.stderrText(), /^building thaw with podman …\nbuilt localhost\/thaw:v1 in \d{1,3}\.\d s\n/);
});

const skip = engineUnavailableReason({ THAW_TENSORFLOW_GPU: '1' }) ?? false;

for (const [flags, installed, expected] of [
  [['--gpu'], '0', 'CUDA'],
  [['--no-gpu'], '1', 'CPU'],
  [[], '0', 'CPU'],
  [[], '1', 'CUDA'],
] as const) {
  it(`k8s images build makes a ${expected} image given the flags [${flags}] and THAW_TENSORFLOW_GPU=${installed}`, {
    skip,
  }, async (context) => {
    const { folder, calls } = await shellPrograms(context, { podman: '', 'nats-server': 'echo v2.15.1' });
    const env = { PATH: folder, THAW_CACHE: folder, THAW_TENSORFLOW_GPU: installed };
    await writeFiles('/', { [cachedFfmpeg(env)]: '' });
    for (const gpu of ['0', '1']) await writeSparseEngine({ ...env, THAW_TENSORFLOW_GPU: gpu });
    replace(context, fs, 'cpSync', () => undefined);
    const world = { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env };
    await imagesCommand(world).parseAsync(['build', ...flags], { from: 'user' });
    assert.equal(/building thaw-trainer \((\w+)/.exec(world.stderrText())?.[1], expected);
    assert.ok((await calls()).includes(`podman tag localhost/thaw-trainer:dev localhost/thaw-trainer:${versionTag}`));
  });
}

/** Writes empty libraries of the pinned sizes, so that setup downloads nothing. */
async function writeSparseEngine(env: NodeJS.ProcessEnv): Promise<void> {
  const engine = engineDirectory(env);
  if (env.THAW_TENSORFLOW_GPU === '1') await writeFiles(engine, { 'nvidia/a.so': '' });
  for (const [name, bytes] of Object.entries(chosenTensorflow(env).wheels['linux-x64']?.libraryBytes ?? {})) {
    await writeFiles(engine, { [`tensorflow/${name}`]: '' });
    await truncate(path.join(engine, 'tensorflow', name), bytes);
  }
}

it('k8s images build rejects --gpu on a machine without TensorFlow', async (context) => {
  const cwd = await temporaryFolder(context);
  const world = { ...capturedWorld({ cwd, cacheDirectory: cwd }), env: { PATH: cwd, THAW_WITHOUT_TENSORFLOW: '1' } };
  await assert.rejects(imagesCommand(world).parseAsync(['build', '--gpu'], { from: 'user' }), {
    code: 'EngineUnavailable',
    message: /^--gpu needs/,
  });
});
