import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { listFiles } from './list-files.ts';

const golden = goldenFile(import.meta.url);

const folder = await temporaryFolder({ after });

before(async () => {
  for (const file of [
    'a/2.png',
    'a/10.JPEG',
    'a/deep/er/3.webp',
    'a/.hidden/4.png',
    'a/notes.txt',
    'empty/x.txt',
    'odd.dat',
  ]) {
    await mkdir(path.dirname(path.join(folder, file)), { recursive: true });
    await writeFile(path.join(folder, file), '');
  }
});

it('input folders are expanded to their images, in the order of the arguments', async () => {
  const { files, unreadable } = await listFiles(
    ['odd.dat', './a', 'a/2.png'],
    { cwd: folder, cacheDirectory: folder },
    imageModality,
  );
  assert.deepEqual(unreadable, []);
  assert.deepEqual(
    files.map(({ name }) => name),
    ['odd.dat', 'a/10.JPEG', 'a/2.png', 'a/deep/er/3.webp', 'a/2.png'],
  );
  for (const { name, file } of files) assert.equal(file, path.join(folder, name));
});

it('listing input files follows symlinks and reports symlink cycles', async () => {
  const place = { cwd: folder, cacheDirectory: folder };
  await mkdir(path.join(folder, 'linked'));
  await symlink(path.join(folder, 'a', 'deep'), path.join(folder, 'linked', 'deep'));
  const { files } = await listFiles(['linked'], place, imageModality);
  assert.deepEqual(
    files.map(({ name }) => name),
    ['linked/deep/er/3.webp'],
  );
  await symlink(path.join(folder, 'gone.png'), path.join(folder, 'linked', '1.png'));
  assert.deepEqual(
    (await listFiles(['linked'], place, imageModality)).files.map(({ name }) => name),
    ['linked/1.png', 'linked/deep/er/3.webp'],
  );
  await symlink(path.join(folder, 'linked'), path.join(folder, 'linked', 'again'));
  const { unreadable } = await listFiles(['linked'], place, imageModality);
  assert.match(unreadable[0]?.reason ?? '', /linked\/again .*cycle.*linked$/);
});

it('input listing reports unreadable paths with the reason', async () => {
  const { files, unreadable } = await listFiles(
    ['gone.png', 'empty', 'odd.dat/x', '/dev/null', 'a/2.png'],
    { cwd: folder, cacheDirectory: folder },
    imageModality,
  );
  assert.deepEqual(
    files.map(({ name }) => name),
    ['a/2.png'],
  );
  golden(
    'unreadable files',
    unreadable.map(({ name, reason }) => `${name} ${reason}`.replace(/ \(.*/, '')),
  );
});

it('a sample in a tar archive is named by the archive path followed by the member name', async () => {
  const tar = tarFile({ '1.png': 'one', '1.cls': 'cat', '2.png': 'two' });
  for (const name of ['tars/0.tar', 'tars/1.tar']) {
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
    await writeFile(path.join(folder, name), tar);
  }
  for (const [given, first] of [
    ['tars/1.tar', 'tars/1.tar/1.png'],
    ['./tars/{1..1}.tar', 'tars/1.tar/1.png'],
    ['tars', 'tars/0.tar/1.png'],
  ] as const) {
    const { files } = await listFiles([given], { cwd: folder, cacheDirectory: folder }, imageModality);
    assert.equal(files.length, given === 'tars' ? 4 : 2);
    const { name, file, piece } = files[0] ?? assert.fail('found nothing');
    assert.deepEqual([name, file, piece], [first, path.join(folder, path.dirname(first)), { offset: 512, bytes: 3 }]);
  }
});

it('inference ignores tar archives in an input folder that also contains image files', async () => {
  const tar = tarFile({ '1.png': 'one' });
  await writeFiles(folder, { 'packed/0.tar': tar, 'packed/notes.md': '', 'mixed/0.tar': tar, 'mixed/2.png': '' });
  const { files } = await listFiles(['packed', 'mixed'], { cwd: folder, cacheDirectory: folder }, imageModality);
  assert.deepEqual(
    files.map(({ name }) => name),
    ['packed/0.tar/1.png', 'mixed/2.png'],
  );
});

it('CSV, TSV and JSON inputs are expanded into one sample per row, and an image model reports a table of texts', async () => {
  const line = '{"text": "one"}\n';
  const lists = {
    'A.CSV': 'text\none\n',
    'a.tsv': 'text\tlabel\none\tx\n',
    'a.jsonl': line,
    'a.ndjson': line,
    'a.json': `[${line}]`,
  };
  await writeFiles(folder, lists);
  const place = { cwd: folder, cacheDirectory: folder };
  const { files } = await listFiles(Object.keys(lists), place, textModality);
  assert.deepEqual(
    files.map(({ piece }) => piece?.bytes),
    [3, 3, 3, 3, 3],
  );
  const forImages = await listFiles(['A.CSV'], place, imageModality);
  assert.deepEqual(forImages.files, []);
  assert.match(forImages.unreadable[0]?.reason ?? '', /table of images: .*"path"/);
});

it('the error for a sentence given as a file name suggests piping the text to thaw predict', async () => {
  const byPipe = 'does not exist; .*pipe.* thaw predict OUT';
  for (const [name, of, reason] of [
    ['What a film!', textModality, byPipe],
    ['What a film! '.repeat(30), textModality, byPipe],
    ['gone.csv', textModality, 'does not exist'],
    ['my cat.png', imageModality, 'does not exist'],
  ] as const) {
    const { unreadable } = await listFiles([name], { cwd: folder, cacheDirectory: folder }, of);
    assert.deepEqual(
      unreadable.map((one) => one.name),
      [name],
    );
    assert.match(unreadable[0]?.reason ?? '', new RegExp(`^${reason}$`));
  }
});

it('inference treats a whole .txt file as a single sample', async () => {
  const { files } = await listFiles(['a/notes.txt'], { cwd: folder, cacheDirectory: folder }, textModality);
  assert.deepEqual(files, [{ name: 'a/notes.txt', file: path.join(folder, 'a/notes.txt') }]);
});
