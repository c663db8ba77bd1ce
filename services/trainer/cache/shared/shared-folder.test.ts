import assert from 'node:assert/strict';
import { mkdir, readdir, statfs } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { filesOpenIn } from '../../../../test/support/files-open-in.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { storedLevels } from '../disk/pack-folder.ts';
import { early, late } from '../testing/two-boundaries.ts';
import { sharedFile } from './shared-file.ts';
import { sharedFolder } from './shared-folder.ts';

const file = sharedFile(early, [{ sample: '0'.repeat(32), row: new Uint8Array(early.rowBytes) }]);

test('a failed rename leaves no temporary file', async (context) => {
  const root = await temporaryFolder(context);
  await mkdir(path.join(root, early.key, file.name), { recursive: true });
  await assert.rejects(sharedFolder(root, () => new Date()).write(early, file), { code: 'EISDIR' });
  assert.deepEqual(new Set(await readdir(path.join(root, early.key))), new Set([file.name, 'level.json']));
});

test('a file that would leave a fortieth of the volume free is refused', async (context) => {
  const root = await temporaryFolder(context);
  const { bavail, blocks, bsize } = await statfs(root);
  const huge = { ...file, bytes: { length: (bavail - blocks / 40) * bsize } as typeof file.bytes };
  await assert.rejects(sharedFolder(root, () => new Date()).write(early, huge), {
    message: new RegExp(` 5% .*${path.join(root, early.key)} `),
  });
});

test('a level counts as used when files of it are listed, and no file stays open after closing', async (context) => {
  const root = await temporaryFolder(context);
  let milliseconds = 1000;
  const folder = sharedFolder(root, () => new Date(milliseconds));
  await folder.write(early, file);
  milliseconds = 2000;
  assert.deepEqual([await folder.names(early), await folder.names(late)], [[file.name], []]);
  assert.deepEqual(
    storedLevels(root).map(({ key, usedAt }) => [key, usedAt]),
    [[early.key, 2000]],
  );
  const wanted = Array.from(await folder.index(early, file.name), ([sample, location]) => ({ sample, location }));
  assert.deepEqual(await folder.read(early, file.name, wanted), [Buffer.alloc(early.rowBytes)]);
  folder.close();
  assert.deepEqual(await filesOpenIn(root), []);
});

test('the name of a file changes with its level, and with each of its samples and rows', () => {
  const aRow = (sample: string, byte: number) => ({ sample: sample.repeat(32), row: new Uint8Array(4).fill(byte) });
  const [first, second] = [aRow('1', 1), aRow('2', 2)];
  const files = [
    sharedFile(early, [first, second]),
    sharedFile(late, [first, second]),
    sharedFile(early, [aRow('3', 1), second]),
    sharedFile(early, [aRow('1', 3), second]),
    sharedFile(early, [first, aRow('2', 3)]),
  ];
  assert.equal(new Set(files.map(({ name }) => name)).size, files.length);
});
