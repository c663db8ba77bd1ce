// What a builder is given: small files stand for the large parts, and one small package for those of an image.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { parseHubName } from '@thaw/fetching/hub/hub-name.ts';
import { cacheListing } from '@thaw/fetching/hub/open-snapshot.ts';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import { cachedFfmpeg, cachedNatsServer, engineDirectory } from '../../packages/setup/locations.mjs';
import { ffmpeg, tensorflow } from '../../packages/setup/pins.mjs';
import { programsOnPath } from '../../packages/setup/testing/shell-programs.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { filesBelow } from '../cluster/workspace/files-below.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { buildImage } from './build-image.ts';
import type { Builder } from './builder.ts';
import { thawImage, trainerImage } from './image-list.ts';
import { partsKey, writeParts } from './image-parts.ts';

const image = { ...thawImage, packages: ['commander'], hasExamples: false };
const trainer = { ...trainerImage, packages: [] };
const notices = 'licenses/tensorflow-cpu/tensorflow/THIRD_PARTY_NOTICES.txt';
const skip = engineUnavailableReason({}) ?? false;

async function aCache(context: TestContext) {
  const env = { THAW_CACHE: await temporaryFolder(context), THAW_TENSORFLOW_GPU: '0' };
  await writeFiles('/', { [cachedFfmpeg(env)]: 'decoder', [cachedNatsServer(env)]: 'broker' });
  return env;
}

/** A builder that has no image at first, and keeps the files of each context. */
function aBuilder(context: TestContext) {
  // The compiled programs have many megabytes, and their copying is tested by itself.
  const copying = context.mock.method(fs, 'cpSync', () => undefined);
  syncBuiltinESMExports();
  context.after(() => {
    copying.mock.restore();
    syncBuiltinESMExports();
  });
  const built: { base: string; tag: string; files: Map<string, string> }[] = [];
  const builder: Builder = {
    name: 'podman',
    idOf: async (name) => (built.some(({ tag }) => tag === name) ? 'sha256:1' : null),
    pull: async (name) => `id of ${name}`,
    tag: () => assert.fail('nothing gets a second name'),
    push: () => assert.fail('nothing is pushed'),
    async build(folder, names) {
      assert.equal((await stat(path.join(folder, 'Containerfile'))).mtimeMs, 0);
      const files = new Map<string, string>();
      for (const name of await filesBelow(folder)) files.set(name, await readFile(path.join(folder, name), 'utf8'));
      built.push({ ...names, files });
    },
  };
  return { builder, built };
}

test('the dependency image is built once per base image and reused by later container builds', async (context) => {
  const env = { ...(await aCache(context)), THAW_WITHOUT_TENSORFLOW: '1' };
  const { builder, built } = aBuilder(context);
  assert.equal(await buildImage(image, builder, { base: 'node:22', tag: 'a', env }), 'localhost/thaw:a');
  await buildImage(image, builder, { base: 'node:22', tag: 'b', env });
  await buildImage(image, builder, { base: 'node:24', tag: 'c', env });
  const [parts, whole, , otherParts] = built;
  assert.ok(parts && whole && otherParts);
  assert.match(parts.tag, /^localhost\/thaw-parts:[0-9a-f]{16}$/);
  assert.deepEqual(
    built.map(({ base, tag }) => [base, tag]),
    [
      ['node:22', parts.tag],
      [parts.tag, 'localhost/thaw:a'],
      [parts.tag, 'localhost/thaw:b'],
      ['node:24', otherParts.tag],
      [otherParts.tag, 'localhost/thaw:c'],
    ],
  );
  assert.deepEqual(await readdir(path.join(env.THAW_CACHE, 'images')), []);

  assert.equal(parts.files.get('video/bin/ffmpeg'), 'decoder');
  assert.equal(parts.files.get('packages/bin/nats-server'), 'broker');
  assert.ok(parts.files.has('packages/node_modules/commander/package.json') && parts.files.has('check-base.cjs'));
  assert.match(parts.files.get('Containerfile') ?? '', /parts\nCOPY video\/ \/thaw\/\nCOPY packages\/ \/thaw\/\n\n/);

  const start = /^#!\/bin\/sh\nexec node \/thaw\/dist\/programs\/\w+\/coordinator\.cjs "\$@"\n$/;
  assert.match(whole.files.get('programs/bin/thaw-coordinator') ?? '', start);
  const messages = [...whole.files.keys()].filter((name) => name.startsWith('programs/proto/'));
  assert.deepEqual(new Set(messages.map((name) => name.split('/')[2])), new Set(['grpc', 'thaw']));
  assert.ok(messages.every((name) => name.endsWith('.proto')));
  const { purpose, programs } = thawImage;
  const about = { name: 'thaw', purpose, programs, trainerEngines: ['wasm'] };
  assert.deepEqual(JSON.parse(whole.files.get('programs/image.json') ?? ''), about);
});

test('the trainer image includes nats-server and the stripped TensorFlow libraries', {
  skip,
}, async (context) => {
  const env = await aCache(context);
  const { calls } = await programsOnPath(context, { strip: 'printf "less of %s" "$(basename "$4")" > "$3"' });
  const [first, second] = ['tensorflow/libtensorflow_cc.so.2', 'tensorflow/libtensorflow_framework.so.2'];
  const [ptxas, libdevice] = ['nvidia/cuda_nvcc/bin/ptxas', 'nvidia/cuda_nvcc/nvvm/libdevice/libdevice.10.bc'];
  await writeFiles(engineDirectory(env), {
    [ptxas]: '',
    [libdevice]: '',
    [`${first}.stripped`]: 'from before',
    [notices]: '',
    'nvidia/a.so.1': '',
    'nvidia/a.h': '',
    'nvidia/cudnn/lib/libcudnn.so.9': '',
  });
  const folder = await temporaryFolder(context);
  await writeParts(trainer, env, folder);
  const inEngine = (name: string): string => `engine/engine/${name}`;
  assert.deepEqual((await filesBelow(folder)).sort(), [
    ...['Containerfile', 'check-base.cjs'],
    'cudnn/engine/nvidia/cudnn/lib/libcudnn.so.9',
    ...['nvidia/a.so.1', ptxas, libdevice, first, second].map(inEngine),
    `engine/${notices}`,
    'packages/bin/nats-server',
    'video/bin/ffmpeg',
    ...['Apache-2.0', 'GPL-3.0', 'LGPL-3.0', 'NOTICE'].map((name) => `video/licenses/${name}.txt`),
  ]);
  const read = (name: string) => readFile(path.join(folder, name), 'utf8');
  assert.equal(await read(inEngine(first)), 'from before');
  assert.equal(await read(inEngine(second)), 'less of libtensorflow_framework.so.2');
  assert.equal((await calls()).length, 1);
  assert.match(await read('Containerfile'), /^RUN .*check-base.*libcudnn\.so/m);
  assert.match(
    await read('Containerfile'),
    /COPY video\/ .*\nCOPY engine\/ .*\nCOPY cudnn\/ \/thaw\/\nCOPY packages\//,
  );
});

test('an engine that was installed without its notices gets them from its wheel, once', { skip }, async (context) => {
  const [env, scratch] = [await aCache(context), await temporaryFolder(context)];
  const license = `tensorflow_cpu-${tensorflow.version}.dist-info/licenses/LICENSE`;
  const members = { [license]: '', 'tensorflow/THIRD_PARTY_NOTICES.txt': '', 'tensorflow/__init__.py': '' };
  await writeFiles(scratch, members);
  execFileSync('python3', ['-m', 'zipfile', '-c', 'a.whl', ...(await readdir(scratch))], { cwd: scratch });
  const { calls } = await programsOnPath(context, {
    strip: ': > "$3"',
    python3: `for last; do :; done
      if [ "$3" = download ]; then cp '${scratch}/a.whl' "$last"; else PATH='${process.env.PATH}' exec python3 "$@"; fi`,
  });
  await writeFiles(engineDirectory(env), { 'tensorflow/libtensorflow_cc.so.2': '' });
  for (const folder of [await temporaryFolder(context), await temporaryFolder(context)]) {
    await writeParts(trainer, env, folder);
    const found = await filesBelow(path.join(folder, 'engine/licenses/tensorflow-cpu'));
    assert.deepEqual(found.sort(), Object.keys(members).slice(0, 2).sort());
  }
  assert.equal((await calls()).filter((call) => call.includes('pip download')).length, 1);
  assert.deepEqual((await readdir(engineDirectory(env))).sort(), ['licenses', 'tensorflow']);
});

test("the images' notice names the pinned ffmpeg", async () => {
  const notice = await readFile(new URL('./licenses/NOTICE.txt', import.meta.url), 'utf8');
  for (const name of [`${ffmpeg.package} ${ffmpeg.version}`, `n${ffmpeg.program}`])
    assert.ok(notice.includes(name), name);
});

test('the cache key of the dependency image changes with the npm packages and the TensorFlow build', {
  skip,
}, async (context) => {
  const env = await aCache(context);
  const keys = [
    await partsKey(trainer, env),
    await partsKey({ ...trainer, packages: ['commander'] }, env),
    await partsKey(trainer, { ...env, THAW_TENSORFLOW_GPU: '1' }),
    await partsKey(trainer, { ...env, THAW_WITHOUT_TENSORFLOW: '1' }),
  ];
  assert.equal(new Set(keys).size, 4);
  assert.equal(await partsKey(trainer, env), keys[0]);
});

test('building a container image with a message broker fails if nats-server is not installed', async (context) => {
  await assert.rejects(partsKey(image, { THAW_CACHE: await temporaryFolder(context) }), { code: 'SetupMissing' });
});

test('a container build does not pull a base image that is already present locally', { skip }, async (context) => {
  const { builder, built } = aBuilder(context);
  const withAll = { ...builder, idOf: async () => 'sha256:7', pull: () => assert.fail('nothing is pulled') };
  await buildImage(image, withAll, { base: 'node:22', tag: 'a', env: await aCache(context) });
  assert.deepEqual(JSON.parse(built[0]?.files.get('programs/image.json') ?? '').trainerEngines, ['tensorflow', 'wasm']);
});

test('changing the npm packages gives the dependency image a new tag', async (context) => {
  const env = await aCache(context);
  const bases = new Set<string>();
  const build: Builder['build'] = async (folder, { base }) => {
    bases.add(base);
    assert.equal((await stat(path.join(folder, 'programs/bin/thaw'))).mode & 0o777, 0o755);
  };
  const builder = { ...aBuilder(context).builder, idOf: async () => 'sha256:7', build };
  for (const one of [image, { ...image, packages: ['koffi'] }])
    await buildImage(one, builder, { base: 'node:22', tag: 'a', env });
  assert.equal(bases.size, 2);
});

test('the coordinator image includes the example datasets and model, but not TensorFlow', async (context) => {
  const hub = await smallHub({});
  context.after(() => hub.close());
  const folder = await temporaryFolder(context);
  const env = { ...(await aCache(context)), HF_ENDPOINT: hub.endpoint, HF_HOME: folder, HF_HUB_OFFLINE: '1' };
  const examples = ['examples/mnist-digits-500-v1/0/a.png', 'examples/nsfwjs-mobilenet-v2-v1/model.json'];
  await writeFiles(env.THAW_CACHE, Object.fromEntries(examples.map((name) => [name, ''])));
  const snapshot = { commit: hub.commit, licence: null, files: [] };
  const note = await cacheListing(env.THAW_CACHE, parseHubName(exampleModelSource), snapshot);
  const left = watchScratch(context);
  await writeParts({ ...thawImage, packages: [] }, env, folder);
  const made = await filesBelow(path.join(folder, 'packages/made'));
  for (const name of [...examples, `hub/${path.relative(env.THAW_CACHE, note)}`]) assert.ok(made.includes(name), name);
  assert.deepEqual((await readdir(folder)).sort(), ['Containerfile', 'cache', 'check-base.cjs', 'packages', 'video']);
  assert.deepEqual(left(), []);
});
