import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rm, symlink, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { tinyModel, writeTinyModel } from '../../../test/support/fixtures/tiny-model.ts';
import { readLayersModelFile } from './layers-model-file.ts';

const { modelJson } = tinyModel();
const withPaths = (...paths: string[]): string =>
  JSON.stringify({ ...modelJson, weightsManifest: [{ paths, weights: [] }] });
const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`;

type Change = (place: (name: string) => string) => unknown;

const refused: readonly (readonly [what: string, change: Change, code: ErrorCode, message: RegExp])[] = [
  ...['../secret', '/etc/passwd', 'sub/../../secret', '.', ''].map(
    (name) =>
      [
        `the weight file "${name}"`,
        (at: (name: string) => string) => writeFile(at('model.json'), withPaths(name)),
        'ModelInvalid',
        /^weight file ".*" .*outside/,
      ] as const,
  ),
  [
    'a weight file that links to /dev/zero',
    async (at) => {
      await rm(at('weights.bin'));
      await symlink('/dev/zero', at('weights.bin'));
    },
    'SourceNotFound',
    /weights\.bin .*not a file/,
  ],
  [
    'a weight file that is a named pipe',
    async (at) => {
      await rm(at('weights.bin'));
      execFileSync('mkfifo', [at('weights.bin')]);
    },
    'SourceNotFound',
    /weights\.bin .*not a file/,
  ],
  [
    'a weight file over 2 GiB',
    (at) => truncate(at('weights.bin'), 2 ** 40),
    'ModelInvalid',
    /weights\.bin: found 1099511627776 bytes; expected at most 2147483647$/,
  ],
  [
    'an oversized model.json',
    (at) => truncate(at('model.json'), 2 ** 30),
    'ModelInvalid',
    /model\.json: found 1073741824 bytes; expected at most 67108864$/,
  ],
  [
    'a model.json that is nested too deeply',
    (at) => writeFile(at('model.json'), `{"modelTopology":${nested(100_000)},"weightsManifest":[]}`),
    'ModelInvalid',
    /model\.json: .*nested 200\b/,
  ],
];

for (const [what, change, code, message] of refused) {
  test(`reading a layers-model fails for ${what}`, { timeout: 10_000 }, async (context) => {
    const folder = await writeTinyModel(await temporaryFolder(context));
    await change((name) => path.join(folder, name));
    await assert.rejects(readLayersModelFile('model.json', folder), { code, message });
  });
}

test('a weights manifest that is not a list of groups with paths and weights is rejected', async (context) => {
  const folder = await temporaryFolder(context);
  for (const weightsManifest of [
    {},
    [null],
    [{ paths: [] }],
    [{ weights: [] }],
    [{ paths: ['a', 1], weights: [] }],
    [{ paths: [1], weights: [] }],
  ]) {
    await writeFiles(folder, { 'model.json': JSON.stringify({ modelTopology: {}, weightsManifest }) });
    await assert.rejects(readLayersModelFile('.', folder), {
      code: 'ModelInvalid',
      message: /found no modelTopology and weightsManifest/,
    });
  }
});

test('the weight shards of a tfjs layers-model are concatenated in manifest order', async (context) => {
  const folder = await temporaryFolder(context);
  const read = async (generatedBy: string, labels: unknown) => {
    const weightsManifest = [['c', 'a'], ['b']].map((paths) => ({ paths, weights: [] }));
    const json = JSON.stringify({ generatedBy, modelTopology: {}, weightsManifest, userDefinedMetadata: { labels } });
    await writeFiles(folder, { 'model.json': json, a: 'A', b: 'B', c: 'C' });
    return readLayersModelFile('.', folder);
  };
  const { weightBytes, labels } = await read('thaw', ['cat']);
  assert.deepEqual([Buffer.from(weightBytes).toString(), labels], ['CAB', ['cat']]);
  assert.equal((await read('keras', ['cat'])).labels, undefined);
  await assert.rejects(read('thaw', 'cat'), /model\.json: userDefinedMetadata\.labels: /);
});

test('a file that is not a tfjs layers-model, such as a graph-model, is rejected', async (context) => {
  const folder = await folderWith(context, {
    'bare.json': '{"weightsManifest": []}',
    'graph.json': '{"format": "graph-model"}',
    'a.json.gz': '',
  });
  for (const [name, code, message] of [
    ['bare.json', 'ModelInvalid', /found no modelTopology/],
    ['graph.json', 'NotSupported', /found a tfjs graph-model, which cannot be trained/],
    ['a.json.gz', 'NotSupported', /"a\.json\.gz" is not supported yet/],
    ['a.pth', 'NotSupported', /found a PyTorch pickle/],
  ] as const)
    await assert.rejects(readLayersModelFile(name, folder), { code, message });
});
