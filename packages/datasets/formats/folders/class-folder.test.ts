import assert from 'node:assert/strict';
import { chmod, mkdir, symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { textColumn } from '@thaw/common/data/columns.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import type { ListedSample } from '../../sample-list.ts';
import type { FolderListing } from '../../storage/storage.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { DataPath } from '../data-path.ts';
import { findData } from '../formats.ts';

const field = 'spec.data.source';

async function listed(root: string, named = field): Promise<readonly ListedSample[]> {
  return (await listSamplesAt(root, named, { of: imageModality })).samples;
}

test('an image is labeled by its top-level folder and identified by its relative path', async (context) => {
  const root = await folderWith(context, {
    'b/2.png': '',
    'b/10.jpeg': '',
    'a/deep/er/1.JPG': '',
    'a/é.png': '',
    'a/z.png': '',
  });
  const samples = await listed(root);
  assert.deepEqual(
    samples.map(({ id, label }) => [id, label]),
    [
      ['a/deep/er/1.JPG', 'a'],
      ['a/z.png', 'a'],
      ['a/é.png', 'a'],
      ['b/10.jpeg', 'b'],
      ['b/2.png', 'b'],
    ],
  );
  assert.equal(samples[0]?.file, path.join(root, 'a', 'deep', 'er', '1.JPG'));
});

test('hidden files and non-image files in class folders are skipped', async (context) => {
  const root = await folderWith(context, {
    'a/1.png': '',
    'a/._1.png': '',
    'a/.cache/2.png': '',
    'a/notes.txt': '',
    'a/Thumbs.db': '',
    '.git/x/3.png': '',
    '__MACOSX/a/1.png': '',
    'a/@eaDir/1.png/SYNOPHOTO_THUMB_M.jpg': '',
    'README.md': '',
  });
  assert.deepEqual(
    (await listed(root)).map(({ id }) => id),
    ['a/1.png'],
  );
});

test('symlinks to files and folders are followed when reading class folders', async (context) => {
  const root = await folderWith(context, { 'store/x/1.png': '', 'store/2.png': '', 'set/a/own.png': '' });
  await symlink(path.join(root, 'store', 'x'), path.join(root, 'set', 'b'));
  await symlink(path.join(root, 'store', '2.png'), path.join(root, 'set', 'a', 'linked.png'));
  assert.deepEqual(
    (await listed(path.join(root, 'set'))).map(({ id, label }) => [id, label]),
    [
      ['a/linked.png', 'a'],
      ['a/own.png', 'a'],
      ['b/1.png', 'b'],
    ],
  );
});

test('a broken or cyclic symlink in a class folder is rejected', async (context) => {
  const root = await folderWith(context, { 'one/a/1.png': '', 'two/a/1.png': '' });
  await symlink(path.join(root, 'gone.png'), path.join(root, 'one', 'a', '2.png'));
  await assert.rejects(listed(path.join(root, 'one')), {
    code: 'SourceNotFound',
    message: /link .*one\/a\/2\.png .*\(ENOENT\)/,
  });
  await symlink(path.join(root, 'two'), path.join(root, 'two', 'a', 'again'));
  await assert.rejects(listed(path.join(root, 'two')), {
    code: 'DataInvalid',
    message: /link .*two\/a\/again .*cycle/,
  });
});

test('a folder that is not a dataset is rejected with a description of its contents', async (context) => {
  const root = await folderWith(context, { 'flat/1.png': '', 'flat/2.png': '', 'half/a/1.png': '' });
  await mkdir(path.join(root, 'empty'));
  await mkdir(path.join(root, 'half', 'b'));
  for (const set of ['train', 'validation']) await mkdir(path.join(root, 'sets', set, 'cats'), { recursive: true });
  for (const [name, code, message] of [
    [
      'empty',
      'DataInvalid',
      /^spec\.data\.source: .*empty: found 0 entries and no folder; expected one folder per class/,
    ],
    ['flat', 'DataInvalid', /found 2 entries and no folder/],
    ['half', 'DataInvalid', /found no image in "b"/],
    ['sets', 'DataInvalid', /^spec\.data\.source \(train\): .*sets\/train: found no image in "cats"/],
    ['nothing', 'SourceNotFound', /cannot be read \(ENOENT\)/],
  ] as const) {
    await assert.rejects(listed(path.join(root, name)), { code, message });
  }
});

/** An in-memory folder listing with these files. */
class MadeUpFolder extends DataPath {
  readonly #files: readonly string[];

  constructor(files: readonly string[]) {
    super('/made/up', { field, isFile: false });
    this.#files = files;
  }

  override async listing(): Promise<FolderListing> {
    const folders = [...new Set(this.#files.map((file) => path.posix.dirname(file)))];
    return { files: textColumn(this.#files, (file) => file), folders };
  }
}

test('a class folder with 150,000 unrelated files is read', async () => {
  const notes = Array.from({ length: 150_000 }, (_, i) => `a/${i}.doc`);
  const ledger = new InputLedger();
  const found = await findData(new MadeUpFolder(['a/1.png', ...notes]), { ledger, of: imageModality });
  assert.equal((await found.read()).samples.length, 1);
  assert.deepEqual(ledger.reading.unused, [{ kind: 'file', name: '**.doc', count: 150_000, status: 'reported' }]);
});

test('train, val and test folders are read as splits, not as classes', async (context) => {
  const root = await temporaryFolder(context);
  const sets = (folders: readonly string[], classes: readonly string[]): Record<string, string> =>
    Object.fromEntries(folders.flatMap((set) => classes.map((name) => [`${set}/${name}/1.png`, ''])));
  const cases: readonly (readonly [files: Record<string, string>, sets: string])[] = [
    [
      { ...sets(['seg_train/seg_train', 'seg_test/seg_test'], ['sea', 'wood']), 'seg_pred/1.png': '' },
      'test seg_test/seg_test/sea/1.png, train seg_train/seg_train/sea/1.png',
    ],
    [
      sets(['train', 'val', 'test', 'chest_xray'], ['ill', 'well']),
      'test test/ill/1.png, train train/ill/1.png, validation val/ill/1.png',
    ],
    [sets(['TrainImages', 'TestImages'], ['cat', 'dog']), 'test TestImages/cat/1.png, train TrainImages/cat/1.png'],
    [{ 'training_set/1.png': '', 'crash_test/1.png': '', 'bus/1.png': '' }, ''],
    [sets(['train', 'bus', 'car'], ['red', 'blue']), ''],
    [sets(['stress_test', 'train_station'], ['.']), ''],
    [sets(['cat', 'dog'], ['train', 'test']), ''],
  ];
  for (const [index, [files, expected]] of cases.entries()) {
    const folder = path.join(root, `${index}`);
    await writeFiles(folder, files);
    const found = await listed(folder);
    const firsts = new Map(found.toReversed().map(({ set, id }) => [set, `${set} ${id}`]));
    firsts.delete(undefined);
    assert.equal([...firsts.values()].sort().join(', '), expected);
    assert.ok(found.length > 1);
  }
});

test('a test/ folder that contains class subfolders is read as the test set, not as a class', async (context) => {
  const root = await folderWith(context, {
    'cat/1.png': '',
    'dog/1.png': '',
    'test/cat/2.png': '',
    'test/dog/2.png': '',
  });
  const read = async () => {
    const { samples, warnings } = await listSamplesAt(root, field, { of: imageModality });
    return { found: samples.map(({ id, label, set }) => `${id} ${label} ${set}`), warnings: warnings.join() };
  };
  const { found, warnings } = await read();
  assert.deepEqual(found, [
    'cat/1.png cat train',
    'dog/1.png dog train',
    'test/cat/2.png cat test',
    'test/dog/2.png dog test',
  ]);
  assert.equal(warnings, '');
  await writeFiles(root, { 'test/3.png': '' });
  await assert.rejects(read(), { code: 'DataInvalid', message: /the folder "test" / });
});

test('the dataset for measuring catastrophic forgetting is rejected if it has train/ and val/ folders', async (context) => {
  const root = await folderWith(context, {
    'train/a/1.png': '',
    'train/b/1.png': '',
    'val/a/1.png': '',
    'val/b/1.png': '',
  });
  await assert.rejects(listed(root, 'spec.retention.source'), {
    code: 'DataInvalid',
    message: /folders train, val are splits.*one split, such as file:/,
  });
});

test('a folder name that is not UTF-8 is rejected', async (context) => {
  const root = await folderWith(context, { 'a/1.png': '' });
  await mkdir(Buffer.concat([Buffer.from(`${root}/K`), Buffer.from([0x84]), Buffer.from('fer')]));
  await assert.rejects(listed(root), {
    code: 'DataInvalid',
    message: /"K\uFFFDfer" is not UTF-8/,
  });
});

test('a folder without read permission is rejected', async (context) => {
  const root = await folderWith(context, { 'a/1.png': '', 'b/1.png': '' });
  await chmod(root, 0o755);
  await chmod(path.join(root, 'b'), 0);
  // Root can read everything, so run as the user nobody for this test.
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) process.seteuid?.('nobody');
  try {
    await assert.rejects(listed(root), {
      code: 'SourceNotFound',
      message: /b cannot be read \(EACCES\)/,
    });
  } finally {
    if (isRoot) process.seteuid?.(0);
    await chmod(path.join(root, 'b'), 0o700);
  }
});

test('the error about class folders without images lists at most five of them', async (context) => {
  const root = await folderWith(context, { 'a/1.png': '', 'notes.doc': '', 'z.png': '' });
  const { warnings } = await listSamplesAt(root, field, { of: imageModality });
  assert.match(warnings.join(), /\["notes\.doc", "z\.png"\]$/);
  await writeFiles(root, { 'b/1.tga': '' });
  for (const name of 'cdefg') await mkdir(path.join(root, name));
  await assert.rejects(listed(root), /found no image in "b" \(1 \.tga\), "c", "d", "e", "f"; expected/);
});

test('the dataset summary names the folder that each split was read from', async (context) => {
  const root = await folderWith(context, { 'test/a/1.png': '', 'train/all/a/1.png': '', 'train/all/b/1.png': '' });
  const warned = async () => (await listSamplesAt(root, field, { of: imageModality })).warnings;
  const ledger = new InputLedger();
  assert.deepEqual((await listSamplesAt(root, field, { of: imageModality, ledger })).warnings, []);
  assert.equal(ledger.reading.splits, 'train from train/all/, test from test/');
  await writeFiles(root, { 'old/1.png': '', 'test/a/2.tga': '' });
  assertMessages(await warned(), [/\["old\/1\.png", "test\/a\/2\.tga"\]$/]);
});

test('test/ is an ordinary class folder in the dataset for measuring catastrophic forgetting', async (context) => {
  const root = await folderWith(context, { 'cat/1.png': '', 'test/cat/2.png': '' });
  const samples = await listed(root, 'spec.retention.source');
  assert.deepEqual(
    samples.map(({ label, set }) => `${label} ${set}`),
    ['cat undefined', 'test undefined'],
  );
});
