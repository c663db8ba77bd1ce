import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@thaw/common/system/clock.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { type TarFiles, tarEntry, tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { DataPath } from '../data-path.ts';
import type { SampleReadOptions } from '../sample-format.ts';
import { tarShards } from './tar-shards.ts';

/** Writes tars, and other files next to them, and returns their folder. */
async function written(context: TestContext, tars: Readonly<Record<string, TarFiles | string>>): Promise<string> {
  const root = await temporaryFolder(context);
  const files = Object.entries(tars).map(([name, content]) => {
    return [name, typeof content === 'string' ? content : tarFile(content)] as const;
  });
  await writeFiles(root, Object.fromEntries(files));
  return root;
}

/** The samples as `id label`, with the split if it is known. */
async function listed(location: string, options: Partial<SampleReadOptions> = {}) {
  const { samples, column, warnings } = await listSamplesAt(location, 'data', { of: imageModality, ...options });
  const lines = samples.map(({ id, label, set }) => [id, label, ...(set ? [set] : [])].join(' '));
  return { samples, lines, warnings, lacking: column.lacking.map(({ id }) => id) };
}

const refused = (message: RegExp) => ({ code: 'DataInvalid', message });

test('files such as a.jpg and a.cls in a tar form one labeled sample', async (context) => {
  const root = await written(context, {
    '1.tar': { '0/a.jpg': 'picture a', '0/a.cls': 'cat\n', 'b.cls': 'dog', 'b.txt': 'a caption', 'b.PNG': 'picture b' },
    '0.tar': { 'a.jpg': 'another', 'a.seg.jpg': 'mask', 'a.cls': '7' },
  });
  const { samples, lines, warnings } = await listed(root);
  assert.deepEqual(lines, ['0.tar/a.jpg 7', '1.tar/0/a.jpg cat', '1.tar/b.PNG dog']);
  assertMessages(warnings, [/^not used: .*\[".seg.jpg", ".txt"\]$/]);
  for (const [i, content] of ['another', 'picture a', 'picture b'].entries()) {
    const { file, offset = 0, bytes = 0 } = samples[i] ?? assert.fail('too few samples');
    assert.equal((await readFile(file)).toString('utf8', offset, offset + bytes), content);
  }
});

test('labels in a tar can come from text files, JSON fields or folder names', async (context) => {
  const json = JSON.stringify({ caption: 'A cat.', Label: 3, animal: 'cat' });
  const root = await written(context, {
    'text.tar': { 'a.jpg': '', 'a.txt': 'cat' },
    'json.tar': { 'a.jpg': '', 'a.json': json },
    'folders.tar': { './pets/cat/a.jpg': '', './pets/dog/b.jpg': '' },
    'named.tar': { 'a.jpg': '', 'a.json': json, 'a.cls': '3', 'a.species': 'tiger' },
  });
  const labelsIn = async (name: string, columns = {}) => (await listed(path.join(root, name), { columns })).lines;
  assert.deepEqual(await labelsIn('text.tar'), ['text.tar/a.jpg cat']);
  assert.deepEqual(await labelsIn('json.tar'), ['json.tar/a.jpg 3']);
  assert.deepEqual(await labelsIn('folders.tar'), ['folders.tar/pets/cat/a.jpg cat', 'folders.tar/pets/dog/b.jpg dog']);
  assert.deepEqual(await labelsIn('named.tar', { label: 'animal' }), ['named.tar/a.jpg cat']);
  assert.deepEqual(await labelsIn('named.tar', { label: '.species' }), ['named.tar/a.jpg tiger']);
  assert.deepEqual(await labelsIn('named.tar', { label: 'Species' }), ['named.tar/a.jpg tiger']);
  const mixed = /json\.tar .*"label" of \.json, .*folders\.tar in names of folders/;
  await assert.rejects(listed(root), refused(mixed));
});

test('a classnames.txt next to tar shards maps their integer labels to class names', async (context) => {
  const tars = { '0.tar': { 'a.jpg': '', 'a.cls': '1', 'b.jpg': '', 'b.cls': '0' } };
  const root = await written(context, { ...tars, 'classnames.txt': 'tench\ngoldfish\n' });
  assert.deepEqual((await listed(root)).lines, ['0.tar/a.jpg goldfish', '0.tar/b.jpg tench']);
  const short = await written(context, { ...tars, 'classes.txt': 'tench\n' });
  await assert.rejects(listed(short), refused(/found class 1 in .*0\.tar, for which .*classes\.txt has no name/));
});

test('tar shards are assigned to splits by the words train, val and test in their paths', async (context) => {
  const tar = (label: string) => ({ 'a.jpg': '', 'a.cls': label });
  const root = await written(context, {
    'pets-train-0.tar': tar('cat'),
    'val/0.tar': tar('dog'),
    'test_0.tar': tar('cat'),
  });
  assert.deepEqual((await listed(root)).lines, [
    'pets-train-0.tar/a.jpg cat train',
    'test_0.tar/a.jpg cat test',
    'val/0.tar/a.jpg dog validation',
  ]);
  await writeFiles(root, { 'more.tar': tarFile(tar('cat')) });
  await assert.rejects(listed(root), refused(/more\.tar has no split/));
});

test('a brace pattern selects several tars, which must all exist', async (context) => {
  const tar = { 'a.jpg': '', 'a.cls': 'cat' };
  const root = await written(context, { 'x/08.tar': tar, 'x/09.tar': tar, 'x/10.tar': tar, 'x/11.tar': tar });
  assert.deepEqual((await listed(path.join(root, 'x/{09..10}.tar'))).lines, ['09.tar/a.jpg cat', '10.tar/a.jpg cat']);
  const missing = { code: 'SourceNotFound', message: /2 of 4 files are missing, such as 12\.tar/ };
  await assert.rejects(listed(path.join(root, 'x/{10..13}.tar')), missing);
});

test('tar samples that lack an image or a label are skipped and reported', async (context) => {
  const root = await written(context, {
    '0.tar': { 'a.jpg': '', 'a.cls': 'cat', 'b.jpg': '', 'c.cls': 'dog', 'd.heif2': '', 'e.jpg': '', 'e.cls': ' \n' },
  });
  const { lines, lacking, warnings } = await listed(root);
  assert.deepEqual(lines, ['0.tar/a.jpg cat']);
  assert.deepEqual(lacking, ['0.tar/b.jpg', '0.tar/e.jpg']);
  assert.match(warnings.join('\n'), /^not used: .*0\.tar\/c\.cls, .*0\.tar\/d\.heif2;/);
});

test('a truncated, compressed or otherwise invalid tar is rejected with the error location', async (context) => {
  const sample = { 'a.jpg': 'x'.repeat(2000), 'a.cls': 'cat' };
  const cases: [content: string | Buffer, message: RegExp][] = [
    [tarFile(sample).subarray(0, 1500), /0\.tar is truncated: .*1500 bytes.*a\.jpg, .*byte 2512/],
    [tarFile(sample).fill(1, 2560, 2700), /0\.tar: .*header at byte 2560/],
    [Buffer.from('\x1f\x8b\b\0', 'latin1'), /gzip.*uncompressed/],
    [Buffer.concat([tarFile(sample), tarFile(sample)]), /a\.jpg occurs twice.*byte 5120$/],
    [tarFile({ 'a.left.jpg': '', 'a.right.jpg': '' }), /a\.left\.jpg and a\.right\.jpg are one sample/],
    [tarFile({ 'a.jpg': '' }), /no labels, .*0\.tar\/a\.jpg; .*\.cls/],
    [tarFile({ 'a.mp4': '', 'a.cls': 'cat' }), /no image .*0\.tar\/a\.mp4; expected \.\w+ .* files$/],
  ];
  for (const [content, message] of cases) {
    const root = await folderWith(context, { '0.tar': content });
    await assert.rejects(listed(root), refused(message));
  }
  const packed = await written(context, { '0.tar': sample, '1.tar.gz': '' });
  await assert.rejects(listed(packed), refused(/1\.tar\.gz; .*uncompressed/));
});

test('a tar archive is ignored if class folders with images exist next to it', async (context) => {
  const root = await written(context, { 'cat/1.jpg': '', 'dog/1.jpg': '', 'all.tar': { 'a.jpg': '', 'a.cls': 'x' } });
  assert.deepEqual((await listed(root)).lines, ['cat/1.jpg cat', 'dog/1.jpg dog']);
});

test('links inside a tar are skipped with a warning', async (context) => {
  const root = await temporaryFolder(context);
  const rest = tarFile({ '._a.jpg': '', 'a.jpg': '', 'a.cls': 'cat' });
  await writeFiles(root, { '0.tar': Buffer.concat([tarEntry('b.jpg', '', '1'), tarEntry('c.jpg', '', '2'), rest]) });
  const { lines, lacking, warnings } = await listed(root);
  assert.deepEqual([lines, lacking], [['0.tar/a.jpg cat'], []]);
  assert.match(warnings.join(), /^not used: 2 archive members .*0\.tar\/b\.jpg; .*--dereference/);
});

test("a job can select one of a sample's images by its suffix, such as .right.jpg", async (context) => {
  const root = await written(context, { '0.tar': { 'x/a.left.jpg': '', 'x/a.right.jpg': '', 'x/a.json': '{' } });
  const { lines, lacking } = await listed(root, { columns: { path: '.Right.jpg' }, labels: 'none' });
  assert.deepEqual([lines, lacking], [['0.tar/x/a.right.jpg '], []]);
});

test('in a tar with .cls labels, an image that has only a .txt caption counts as unlabeled', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.txt': 'a caption', 'b.jpg': '', 'b.cls': 'cat' } });
  const { lines, lacking } = await listed(root);
  assert.deepEqual([lines, lacking], [['0.tar/b.jpg cat'], ['0.tar/a.jpg']]);
});

test('an unparsable label file in a tar is rejected, naming the tar and the member', async (context) => {
  for (const [label, message] of [
    [{ 'a.json': '{"label"' }, /0\.tar: a\.json .*JSON: /],
    [{ 'a.cls': Buffer.from('Käfer', 'latin1') }, /0\.tar: a\.cls: .*UTF-8.*spec\.data\.encoding/],
  ] as const)
    await assert.rejects(listed(await written(context, { '0.tar': { 'a.jpg': '', ...label } })), refused(message));
});

test('uploading a tar dataset includes the tars and classes.txt, but not the README', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '' }, 'classes.txt': 'cat', 'README.md': 'Pets' });
  const found = await tarShards.find(await DataPath.at(root, 'data'), { ledger: new InputLedger(), of: imageModality });
  assert.deepEqual(await found?.files(), [path.join(root, '0.tar'), path.join(root, 'classes.txt')]);
});

test('classes.txt is not applied to regression targets or string labels in a tar', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.cls': '1' }, 'classes.txt': 'tench\ngoldfish' });
  assert.deepEqual((await listed(root, { labels: 'classes' })).lines, ['0.tar/a.jpg goldfish']);
  assert.deepEqual((await listed(root, { labels: 'numbers' })).lines, ['0.tar/a.jpg 1']);
  await writeFiles(root, { 'classes.txt': 'tench\n\nshark' });
  await assert.rejects(listed(root), refused(/no name; expected 2 names/));
  await writeFiles(root, { '1.tar': tarFile({ 'a.jpg': '', 'a.cls': 'cat' }) });
  assert.deepEqual((await listed(root)).lines, ['0.tar/a.jpg 1', '1.tar/a.jpg cat']);
});

test('the JSON field label takes precedence over the field class in a tar', async (context) => {
  const fields = { a: '{"class": "cat"}', b: '{"class": "x", "label": true}', c: '{"class": "dog"}', d: 'null' };
  const files = Object.entries(fields).flatMap(([name, json]) => [
    [`${name}.jpg`, ''],
    [`${name}.json`, json],
  ]);
  const { lines, lacking } = await listed(await written(context, { '0.tar': Object.fromEntries(files) }));
  assert.deepEqual([lines, lacking], [['0.tar/b.jpg true'], ['0.tar/a.jpg', '0.tar/c.jpg', '0.tar/d.jpg']]);
});

test("a sample's .txt and .json files are not parsed if it has a .cls label", async (context) => {
  const tar = { 'a.cls': 'cat', 'a.txt': Buffer.from('Käfer', 'latin1'), 'a.json': '{', 'a.jpg': '', jpg: '' };
  assert.deepEqual((await listed(await written(context, { '0.tar': tar }))).lines, ['0.tar/a.jpg cat']);
});

test('a labeled sample is found in a set of tar shards even if the other shards have no labels', async (context) => {
  const root = await written(context, {
    '0.tar': { 'notes.txt': 'Pets' },
    '1.tar': { 'a.jpg': '' },
    '2.tar': { 'a.jpg': '', 'a.cls': 'cat' },
    '3.tar': { 'a.jpg': '' },
    '4.tar': {},
  });
  const { samples, lacking } = await listed(`${root}/`);
  assert.deepEqual([samples.map(({ file }) => file), lacking], [[`${root}/2.tar`], ['1.tar/a.jpg', '3.tar/a.jpg']]);
});

test('a tar of texts is read even if a README, license or class list is next to it', async (context) => {
  const beside = { 'classes.txt': 'ham', 'README.md': 'Mails', 'license.txt': 'Free' };
  const root = await written(context, { '0.tar': { 'a.txt': 'Hi', 'a.cls': '0' }, ...beside });
  assert.deepEqual((await listed(root, { of: textModality })).lines, ['0.tar/a.txt ham']);
});

test('the sample index of a just-modified tar is not cached', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.cls': 'cat' } });
  const [tar, cacheDirectory] = [path.join(root, '0.tar'), path.join(root, 'cache')];
  await utimes(tar, 1, 1);
  const { ctimeMs } = await stat(tar);
  const wall = context.mock.method(systemClock, 'wall');
  const isCachedAfter = async (milliseconds: number): Promise<boolean> => {
    wall.mock.mockImplementation(() => ctimeMs + milliseconds);
    await listed(tar, { cacheDirectory });
    return existsSync(cacheDirectory);
  };
  assert.deepEqual([await isCachedAfter(2000), await isCachedAfter(2001)], [false, true]);
});

test('a dot in a folder name inside a tar is not mistaken for the start of a file extension', async (context) => {
  const tar = { 'x/v1.0/a.jpg': '', 'x/v1.0/a.cls': 'cat', 'x/v1.0/b.jpg': '', 'x/v1.0/b.cls': 'dog' };
  const { lines } = await listed(await written(context, { '0.tar': tar }));
  assert.deepEqual(lines, ['0.tar/x/v1.0/a.jpg cat', '0.tar/x/v1.0/b.jpg dog']);
});

test('tar shards with missing labels or inconsistent label file types are rejected', async (context) => {
  for (const [tars, message] of [
    [{ '0.tar': { 'cat/a.jpg': '', 'b.jpg': '' } }, /no labels, .*0\.tar\/cat\/a\.jpg/],
    [
      { '0.tar': { 'a.jpg': '', 'a.cls': 'cat' }, '1.tar': { 'a.jpg': '', 'a.txt': 'dog' } },
      /1\.tar .*\.txt, .*0\.tar in \.cls;/,
    ],
  ] as const)
    await assert.rejects(listed(await written(context, tars)), refused(message));
});

test('a tar that was replaced by a tar of the same size is read again', async (context) => {
  const root = await temporaryFolder(context);
  context.mock.method(systemClock, 'wall', () => Date.now() + 60_000);
  for (const [time, label] of ['cat', 'dog'].entries()) {
    await writeFiles(root, { '0.tar': tarFile({ 'a.jpg': '', 'a.cls': label }) });
    await utimes(`${root}/0.tar`, time, time);
    const { lines } = await listed(`${root}/0.tar`, { cacheDirectory: `${root}/cache` });
    assert.deepEqual(lines, [`0.tar/a.jpg ${label}`]);
  }
});
