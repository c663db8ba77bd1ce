import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { findBuilder } from './builder.ts';
import { imageContainerfile, partsContainerfile } from './containerfile.ts';
import { copyRuntimeFiles, linkOrCopy, normalizeMetadata } from './copy-files.ts';
import { thawImage } from './image-list.ts';

test("only an npm package's runtime files and license are copied into a container image", async (context) => {
  const folder = await temporaryFolder(context);
  const kept = [
    'LICENSE',
    'a/b.cjs',
    'index.js',
    'lib.so',
    'lib.so.42.1',
    'licence.md',
    'native.node',
    'p.json',
    'q.proto',
    'x.wasm',
  ];
  const left = ['README.md', 'a/b.d.ts', 'binding.gyp', 'node_modules/c/index.js', 'src/a.c', 'x.so.txt'];
  await writeFiles(path.join(folder, 'from'), Object.fromEntries([...kept, ...left].map((name) => [name, name])));
  await copyRuntimeFiles(path.join(folder, 'from'), path.join(folder, 'to'));
  const entries = await readdir(path.join(folder, 'to'), { recursive: true, withFileTypes: true });
  const names = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => path.join(parentPath, name));
  assert.deepEqual(names.map((name) => path.relative(path.join(folder, 'to'), name)).sort(), kept);
});

test('file modes and timestamps are normalized for reproducible container images', async (context) => {
  const folder = await folderWith(context, { 'a/data': '1', 'a/run': '2' });
  await chmod(path.join(folder, 'a/data'), 0o600);
  await chmod(path.join(folder, 'a/run'), 0o700);
  await chmod(path.join(folder, 'a'), 0o700);
  await linkOrCopy(path.join(folder, 'a/run'), path.join(folder, 'b/c/run'));
  await normalizeMetadata(folder);
  for (const [name, mode] of Object.entries({
    '.': 0o755,
    a: 0o755,
    'a/data': 0o644,
    'a/run': 0o755,
    'b/c/run': 0o755,
  })) {
    const found = await stat(path.join(folder, name));
    assert.deepEqual([found.mode & 0o777, found.mtimeMs], [mode, 0], name);
  }
});

test('the Containerfile checks the compatibility of the base image in a separate build stage', () => {
  const lines = partsContainerfile(['video', 'packages']).split('\n');
  assert.deepEqual(lines.slice(2, 4), ['COPY video/ /thaw/', 'COPY packages/ /thaw/']);
  const [, , last] = lines.flatMap((text, i) => (text.startsWith('FROM') ? [i] : []));
  assert.equal(lines[last as number], 'FROM parts');
  assert.ok(lines.indexOf('COPY --from=checked /thaw/base.json /thaw/') > (last as number));
  assert.equal(lines.at(-2), 'COPY --chown=65532:65532 cache/ /cache/');
  assert.match(
    imageContainerfile(thawImage),
    /^COPY programs\/ \/thaw\/\nENV PATH=\/thaw\/bin:\$PATH HOME=\/tmp THAW_CACHE=\/cache$/m,
  );
  assert.match(imageContainerfile(thawImage), /^USER 65532:65532$.*^CMD \["thaw"\]$/ms);
});

/** Programs of these names that note how they are called, and answer as the test says. */
async function programs(context: TestContext, answers: Readonly<Record<string, string>>) {
  const folder = await temporaryFolder(context);
  await mkdir(path.join(folder, 'bin'));
  for (const [name, script] of Object.entries(answers)) {
    const text = `#!/bin/sh\necho "${name} $*" >> ${folder}/calls\n${script}\n`;
    await writeFile(path.join(folder, 'bin', name), text, { mode: 0o755 });
  }
  const calls = async () => (await readFile(path.join(folder, 'calls'), 'utf8')).trim().split('\n');
  return { env: { PATH: path.join(folder, 'bin') }, calls };
}

test('image builder detection skips docker if its daemon is not running', async (context) => {
  const { env } = await programs(context, { docker: 'echo "no engine" >&2; exit 1', buildah: 'exit 0' });
  assert.equal((await findBuilder(undefined, env)).name, 'buildah');
  await assert.rejects(findBuilder('docker', env), { code: 'SetupMissing', message: /builder: no engine;/ });
  await assert.rejects(findBuilder('podman', env), /podman is not on PATH; expected docker/);
});

test('a docker push returns the digest that the image has in the destination registry', async (context) => {
  const digests = 'echo other/thaw@sha256:1; echo host:5000/thaw@sha256:2';
  const docker = `case "$*" in *RepoDigests*) ${digests};; *" gone") exit 1;; "image inspect"*) echo " sha256:7 ";; esac`;
  const { env, calls } = await programs(context, { docker });
  const builder = await findBuilder('docker', env);
  assert.deepEqual([await builder.idOf('here'), await builder.idOf('gone')], ['sha256:7', null]);
  assert.equal(await builder.push('localhost/thaw:dev', 'host:5000/thaw:dev'), 'sha256:2');
  await assert.rejects(builder.push('gone', 'host/gone:dev'), { code: 'SourceNotFound' });
  await builder.build('/context', { base: 'node:22', tag: 'thaw:dev' });
  const call = (await calls()).at(-1);
  assert.match(call ?? '', /^docker build .*SOURCE_DATE_EPOCH=0 .*BASE=node:22 --tag thaw:dev \/context$/);
});

test("a failed pull of a base image is reported with the last line of the build tool's output", async (context) => {
  const buildah = 'case "$*" in "pull gone") echo trying; echo no such image; exit 1;; inspect*) echo 7;; esac';
  const { env, calls } = await programs(context, { buildah });
  const builder = await findBuilder('buildah', env);
  assert.equal(await builder.pull('node:22'), '7');
  assert.deepEqual((await calls()).slice(1), [
    'buildah pull node:22',
    'buildah inspect --type image --format {{.FromImageID}} node:22',
  ]);
  await assert.rejects(builder.pull('gone'), {
    code: 'SourceNotFound',
    message: /base image gone .*: no such image; .*--base/,
  });
});

test('images are built reproducibly with podman, and pushed with TLS verification except to localhost', async (context) => {
  const { env, calls } = await programs(context, { podman: '[ "$1" != push ] || echo sha256:3 > "$3"' });
  const builder = await findBuilder('podman', env);
  await builder.build('/context', { base: 'node:22', tag: 'thaw:dev' });
  assert.match((await calls()).at(-1) ?? '', /^podman build .*--timestamp 0 --file \/context\/Containerfile /);
  for (const [host, flag] of [
    ['localhost:5000', '--tls-verify=false '],
    ['127.0.0.1', '--tls-verify=false '],
    ['localhost.example.com', ''],
  ]) {
    assert.equal(await builder.push('thaw:dev', `${host}/thaw:dev`), 'sha256:3');
    const call = (await calls()).at(-1)?.replace(/--digestfile \S+ /, '');
    assert.equal(call, `podman push ${flag}thaw:dev docker://${host}/thaw:dev`);
  }
});
