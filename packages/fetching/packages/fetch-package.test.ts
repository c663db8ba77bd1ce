// Archives as the registries serve them, made here; the real packages are fetched by test:parity, which trains on them.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { zipBytes } from '../../../test/support/fixtures/zip-bytes.ts';
import { programsOnPath } from '../../setup/testing/shell-programs.ts';
import { unpackArchive, withPackage } from './fetch-package.ts';
import { type PinnedPackage, scikitImagePackage, scikitLearnPackage } from './package-pins.ts';

const wheel = zipBytes([{ name: 'lesions/models/one.onnx', content: 'weights', deflate: true }]);
const pin: PinnedPackage = {
  registry: 'pypi',
  name: 'lesions',
  version: '1.0',
  sha256: createHash('sha256').update(wheel).digest('hex'),
  format: 'zip',
};

test('a downloaded package archive is unpacked if it matches its pinned checksum', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'lesions.whl');
  await writeFile(file, wheel);
  await unpackArchive(file, pin, folder);
  assert.equal(await readFile(path.join(folder, 'lesions/models/one.onnx'), 'utf8'), 'weights');
});

test('a downloaded package archive is rejected if it does not match its pinned checksum', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'lesions.whl');
  await writeFile(file, zipBytes([{ name: 'lesions/models/one.onnx', content: 'other weights' }]));
  await assert.rejects(unpackArchive(file, pin, folder), {
    code: 'SourceNotFound',
    message: /^lesions 1\.0 from PyPI: found sha256 [0-9a-f]{64}; expected [0-9a-f]{64}$/,
  });
});

test("an archive that cannot be unpacked is reported with the unpacker's error", async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'lesions.whl');
  await writeFile(file, wheel);
  await assert.rejects(unpackArchive(file, { ...pin, format: 'gztar' }, folder), {
    code: 'SourceNotFound',
    message: /^lesions 1\.0 from PyPI could not be unpacked \(shutil\.ReadError: .*\); .*python3/,
  });
});

for (const [registry, client] of [
  ['pypi', 'python3 with pip'],
  ['npm', 'npm'],
] as const) {
  test(`downloading an example fails with an error that names ${client} if that is not installed`, async (context) => {
    const folder = await temporaryFolder(context);
    const { PATH } = process.env;
    process.env.PATH = folder;
    context.after(() => {
      process.env.PATH = PATH;
    });
    const said: string[] = [];
    const use = { what: 'example:lesions', fetching: (what: string) => void said.push(what) };
    const from = `lesions 1.0 from ${registry === 'npm' ? 'npm' : 'PyPI'}`;
    await assert.rejects(
      withPackage({ ...pin, registry }, use, async () => undefined),
      (thrown: ThawError) => {
        const { code, message } = thrown;
        assert.equal(code, 'SourceNotFound');
        assert.match(message, new RegExp(`^example:lesions .*${from}.* \\(.*spawn .* ENOENT\\);`));
        assert.match(message, new RegExp(`; .* ${client} .*registry`));
        return true;
      },
    );
    assert.deepEqual(said, [`${from} for example:lesions`]);
  });
}

for (const [registry, call] of [
  ['pypi', /^python3 -m pip download /],
  ['npm', /^npm pack --silent lesions@1\.0 --pack-destination /],
] as const) {
  test(`a package from ${registry} is downloaded with pip or npm and unpacked into a temporary folder`, async (context) => {
    // Both clients are told their folder last. To unpack is to copy here.
    const download = 'for last; do :; done; printf weights > "$last/archive"';
    const python3 = `if [ "$1" = -c ]; then mkdir "$4" && cp "$3" "$4/model"; else ${download}; fi`;
    const { calls } = await programsOnPath(context, { npm: download, python3 });
    const sha256 = createHash('sha256').update('weights').digest('hex');
    const { folder, model } = await withPackage({ ...pin, registry, sha256 }, { what: 'a test' }, async (folder) => ({
      folder,
      model: await readFile(path.join(folder, 'model'), 'utf8'),
    }));
    assert.deepEqual([model, existsSync(path.dirname(folder))], ['weights', false]);
    assert.match((await calls())[0] ?? '', call);
  });
}

test('scikit-image and scikit-learn wheels are downloaded for a fixed Python version and platform', () => {
  for (const { name, chosenBy = [] } of [scikitImagePackage, scikitLearnPackage])
    assert.match(chosenBy.join(' '), /--python-version \S+ --platform \S+/, name);
});
