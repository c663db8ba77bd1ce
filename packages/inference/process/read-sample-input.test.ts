import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import type { SampleInput } from './messages.ts';
import { withContent } from './read-sample-input.ts';
import type { SizedModels } from './sized-models.ts';

const networksThat = (opensFiles: boolean) => ({ usual: { reader: { opensFiles } } }) as SizedModels;

test("a decoder that can open files receives a sample's path, and other decoders receive the bytes", async (context) => {
  const folder = await folderWith(context, { sample: 'abcdef' });
  const file = path.join(folder, 'sample');
  const piece = { file, offset: 2, bytes: 3 };
  const cases: readonly [sample: SampleInput, asBytes: unknown, asPlace: unknown][] = [
    [Buffer.from('xyz'), 'bytes xyz', 'bytes xyz'],
    [path.relative('.', file), 'bytes abcdef', file],
    [piece, 'bytes cde', piece],
    [folder, 'is a folder', 'is a folder'],
    [path.join(folder, 'gone'), 'does not exist', 'does not exist'],
  ];
  const shown = async (content: unknown) => (content instanceof Uint8Array ? `bytes ${Buffer.from(content)}` : content);
  for (const [sample, asBytes, asPlace] of cases) {
    assert.deepEqual(await withContent(networksThat(false), sample, shown), asBytes);
    assert.deepEqual(await withContent(networksThat(true), sample, shown), asPlace);
  }
  assert.match(
    `${await withContent(networksThat(false), path.join(file, 'below'), shown)}`,
    /^cannot be read: ENOTDIR/,
  );
});

test('an engine or internal error during decoding is rethrown instead of marking the sample as unreadable', async () => {
  for (const error of [new Error('a defect'), Object.assign(new Error('no engine'), { code: 'EngineUnavailable' })]) {
    const failing = withContent(networksThat(false), new Uint8Array(), () => Promise.reject(error));
    await assert.rejects(failing, error);
  }
});

test('a sample file that lacks read permission or exceeds 2 GiB is reported with the reason', async () => {
  for (const [fields, reason] of [
    [{ code: 'EACCES', syscall: 'open' }, /permission/],
    [{ code: 'ERR_FS_FILE_TOO_LARGE' }, /: over 2 GiB$/],
  ] as const) {
    const error = Object.assign(new Error('over 2 GiB'), fields);
    assert.match(await withContent(networksThat(false), new Uint8Array(), () => Promise.reject(error)), reason);
  }
});
