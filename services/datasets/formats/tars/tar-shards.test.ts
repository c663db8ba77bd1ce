import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pictures } from '@thaw/common/modalities/images/pictures.ts';
import { texts } from '@thaw/common/modalities/texts/texts.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { type TarFiles, tarEntry, tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listPlace } from '../../list-samples.ts';
import { ListedPlace } from '../listed-place.ts';
import type { SampleWishes } from '../sample-format.ts';
import { tarShards } from './tar-shards.ts';

/** Writes tars, and other files beside them, and returns their folder. */
async function written(context: TestContext, tars: Readonly<Record<string, TarFiles | string>>): Promise<string> {
  const root = await temporaryFolder(context);
  const files = Object.entries(tars).map(([name, content]) => {
    return [name, typeof content === 'string' ? content : tarFile(content)] as const;
  });
  await writeFiles(root, Object.fromEntries(files));
  return root;
}

/** The samples as `id label`, with the set if it is known. */
async function listed(location: string, wishes: Partial<SampleWishes> = {}) {
  const { samples, column, warnings } = await listPlace(location, 'data', { of: pictures, ...wishes });
  const lines = samples.map(({ id, label, set }) => [id, label, ...(set ? [set] : [])].join(' '));
  return { samples, lines, warnings, lacking: column.lacking.map(({ id }) => id) };
}

const refused = (message: RegExp) => ({ code: 'DataInvalid', message });

test('files whose names are alike up to the first dot are a sample with its label', async (context) => {
  const root = await written(context, {
    '1.tar': { '0/a.jpg': 'picture a', '0/a.cls': 'cat\n', 'b.cls': 'dog', 'b.txt': 'a caption', 'b.PNG': 'picture b' },
    '0.tar': { 'a.jpg': 'another', 'a.seg.jpg': 'mask', 'a.cls': '7' },
  });
  const { samples, lines, warnings } = await listed(root);
  assert.deepEqual(lines, ['0.tar/a.jpg 7', '1.tar/0/a.jpg cat', '1.tar/b.PNG dog']);
  assert.deepEqual(warnings, []);
  for (const [i, content] of ['another', 'picture a', 'picture b'].entries()) {
    const { file, offset = 0, bytes = 0 } = samples[i] ?? assert.fail('too few samples');
    assert.equal((await readFile(file)).toString('utf8', offset, offset + bytes), content);
  }
});

test('labels stand in .cls, .txt, JSON or names of folders, or where the job says', async (context) => {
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
  const mixed = /json\.tar has its labels in the field "label" of \.json, and folders\.tar in names of folders/;
  await assert.rejects(listed(root), refused(mixed));
});

test('a list beside the tars names classes that are numbers', async (context) => {
  const tars = { '0.tar': { 'a.jpg': '', 'a.cls': '1', 'b.jpg': '', 'b.cls': '0' } };
  const root = await written(context, { ...tars, 'classnames.txt': 'tench\ngoldfish\n' });
  assert.deepEqual((await listed(root)).lines, ['0.tar/a.jpg goldfish', '0.tar/b.jpg tench']);
  const short = await written(context, { ...tars, 'classes.txt': 'tench\n' });
  await assert.rejects(listed(short), refused(/found class 1 in .*0\.tar, for which .*classes\.txt has no name/));
});

test('names of tars tell the sets', async (context) => {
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
  await assert.rejects(listed(root), refused(/found more\.tar beside tars of sets, such as/));
});

test('braces name several tars', async (context) => {
  const tar = { 'a.jpg': '', 'a.cls': 'cat' };
  const root = await written(context, { 'x/08.tar': tar, 'x/09.tar': tar, 'x/10.tar': tar, 'x/11.tar': tar });
  assert.deepEqual((await listed(path.join(root, 'x/{09..10}.tar'))).lines, ['09.tar/a.jpg cat', '10.tar/a.jpg cat']);
  const missing = { code: 'SourceNotFound', message: /2 of 4 files are not there, such as 12\.tar/ };
  await assert.rejects(listed(path.join(root, 'x/{10..13}.tar')), missing);
});

test('what is no whole sample is named', async (context) => {
  const root = await written(context, {
    '0.tar': { 'a.jpg': '', 'a.cls': 'cat', 'b.jpg': '', 'c.cls': 'dog', 'd.heif2': '', 'e.jpg': '', 'e.cls': ' \n' },
  });
  const { lines, lacking, warnings } = await listed(root);
  assert.deepEqual(lines, ['0.tar/a.jpg cat']);
  assert.deepEqual(lacking, ['0.tar/b.jpg', '0.tar/e.jpg']);
  assert.match(warnings.join('\n'), /^2 of 3 files in .* are left out, because Thaw does not read them: .*1 \.heif2/);
});

test('tars that cannot be read are refused with the place', async (context) => {
  const sample = { 'a.jpg': 'x'.repeat(2000), 'a.cls': 'cat' };
  const cases: [content: string | Buffer, message: RegExp][] = [
    [
      tarFile(sample).subarray(0, 1500),
      /0\.tar is cut short: it has 1500 bytes, and lacks a\.jpg, which ends at byte 2512/,
    ],
    [tarFile(sample).fill(1, 2560, 2700), /0\.tar: found no header of a file at byte 2560/],
    [Buffer.from('\x1f\x8b\b\0', 'latin1'), /found a gzip archive; expected a \.tar that is not/],
    [Buffer.concat([tarFile(sample), tarFile(sample)]), /a\.jpg is there twice, the second time at byte 5120$/],
    [tarFile({ 'a.left.jpg': '', 'a.right.jpg': '' }), /a\.left\.jpg and a\.right\.jpg are one sample/],
    [
      tarFile({ 'a.jpg': '' }),
      /found no labels, as beside 0\.tar\/a\.jpg; expected a \.cls, \.txt or \.json of the same name/,
    ],
    [
      tarFile({ 'a.mp4': '', 'a.cls': 'cat' }),
      /found no picture in its tars, but 0\.tar\/a\.mp4; expected \.\w+ .* files$/,
    ],
  ];
  for (const [content, message] of cases) {
    const root = await temporaryFolder(context);
    await writeFiles(root, { '0.tar': content });
    await assert.rejects(listed(root), refused(message));
  }
  const packed = await written(context, { '0.tar': sample, '1.tar.gz': '' });
  await assert.rejects(listed(packed), refused(/found .*1\.tar\.gz; expected a \.tar that is not compressed/));
});

test('tars beside unpacked samples are passed over, as ever', async (context) => {
  const root = await written(context, { 'cat/1.jpg': '', 'dog/1.jpg': '', 'all.tar': { 'a.jpg': '', 'a.cls': 'x' } });
  assert.deepEqual((await listed(root)).lines, ['cat/1.jpg cat', 'dog/1.jpg dog']);
});

test('links in a tar are left out with a warning, and hidden files without one', async (context) => {
  const root = await temporaryFolder(context);
  const rest = tarFile({ '._a.jpg': '', 'a.jpg': '', 'a.cls': 'cat' });
  await writeFiles(root, { '0.tar': Buffer.concat([tarEntry('b.jpg', '', '1'), tarEntry('c.jpg', '', '2'), rest]) });
  const { lines, lacking, warnings } = await listed(root);
  assert.deepEqual([lines, lacking], [['0.tar/a.jpg cat'], []]);
  assert.match(
    warnings.join(),
    /^2 files in tars stored as links to others and left out, such as 0\.tar\/b\.jpg; tar packs/,
  );
});

test('a job chooses among the pictures of a sample by their ending, and needs no labels where none is learned', async (context) => {
  const root = await written(context, { '0.tar': { 'x/a.left.jpg': '', 'x/a.right.jpg': '', 'x/a.json': '{' } });
  const { lines, lacking } = await listed(root, { columns: { path: '.Right.jpg' }, labels: 'none' });
  assert.deepEqual([lines, lacking], [['0.tar/x/a.right.jpg '], []]);
});

test('a caption is no label where other samples have theirs in a better place', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.txt': 'a caption', 'b.jpg': '', 'b.cls': 'cat' } });
  const { lines, lacking } = await listed(root);
  assert.deepEqual([lines, lacking], [['0.tar/b.jpg cat'], ['0.tar/a.jpg']]);
});

test('a label that cannot be read is refused with its tar and its name', async (context) => {
  for (const [label, message] of [
    [{ 'a.json': '{"label"' }, /0\.tar: a\.json is no well-formed JSON: /],
    [
      { 'a.cls': Buffer.from('Käfer', 'latin1') },
      /0\.tar: a\.cls: found letters that are not UTF-8; expected a label in UTF-8$/,
    ],
  ] as const)
    await assert.rejects(listed(await written(context, { '0.tar': { 'a.jpg': '', ...label } })), refused(message));
});

test('another machine needs the tars and the names of their classes, and nothing else', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '' }, 'classes.txt': 'cat', 'README.md': 'Pets' });
  const found = await tarShards.find(await ListedPlace.at(root, 'data'), { of: pictures });
  assert.deepEqual(await found?.files(), [path.join(root, '0.tar'), path.join(root, 'classes.txt')]);
});

test('a list names classes alone: neither numbers that are learned, nor labels that are words', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.cls': '1' }, 'classes.txt': 'tench\ngoldfish' });
  assert.deepEqual((await listed(root, { labels: 'classes' })).lines, ['0.tar/a.jpg goldfish']);
  assert.deepEqual((await listed(root, { labels: 'numbers' })).lines, ['0.tar/a.jpg 1']);
  await writeFiles(root, { 'classes.txt': 'tench\n\nshark' });
  await assert.rejects(listed(root), refused(/has no name; expected 2 names or more, the first for class 0$/));
  await writeFiles(root, { '1.tar': tarFile({ 'a.jpg': '', 'a.cls': 'cat' }) });
  assert.deepEqual((await listed(root)).lines, ['0.tar/a.jpg 1', '1.tar/a.jpg cat']);
});

test('the most usual field of JSON has the labels, and what is no object has none', async (context) => {
  const fields = { a: '{"class": "cat"}', b: '{"class": "x", "label": true}', c: '{"class": "dog"}', d: 'null' };
  const files = Object.entries(fields).flatMap(([name, json]) => [
    [`${name}.jpg`, ''],
    [`${name}.json`, json],
  ]);
  const { lines, lacking } = await listed(await written(context, { '0.tar': Object.fromEntries(files) }));
  assert.deepEqual([lines, lacking], [['0.tar/b.jpg true'], ['0.tar/a.jpg', '0.tar/c.jpg', '0.tar/d.jpg']]);
});

test('files in a worse place for labels are not read, and one without an ending is no sample', async (context) => {
  const tar = { 'a.cls': 'cat', 'a.txt': Buffer.from('Käfer', 'latin1'), 'a.json': '{', 'a.jpg': '', jpg: '' };
  assert.deepEqual((await listed(await written(context, { '0.tar': tar }))).lines, ['0.tar/a.jpg cat']);
});

test('a tar without samples or without labels does not say where the others have theirs', async (context) => {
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

test('texts that accompany tars of texts are no unpacked samples', async (context) => {
  const beside = { 'classes.txt': 'ham', 'README.md': 'Mails', 'license.txt': 'Free' };
  const root = await written(context, { '0.tar': { 'a.txt': 'Hi', 'a.cls': '0' }, ...beside });
  assert.deepEqual((await listed(root, { of: texts })).lines, ['0.tar/a.txt ham']);
});

test('what is found in a tar is kept only two seconds after its last change, whatever time it was given', async (context) => {
  const root = await written(context, { '0.tar': { 'a.jpg': '', 'a.cls': 'cat' } });
  const [tar, cacheDirectory] = [path.join(root, '0.tar'), path.join(root, 'cache')];
  await utimes(tar, 1, 1);
  const { ctimeMs } = await stat(tar);
  const wall = context.mock.method(systemClock, 'wall');
  const isKeptAfter = async (milliseconds: number): Promise<boolean> => {
    wall.mock.mockImplementation(() => ctimeMs + milliseconds);
    await listed(tar, { cacheDirectory });
    return existsSync(cacheDirectory);
  };
  assert.deepEqual([await isKeptAfter(2000), await isKeptAfter(2001)], [false, true]);
});

test('a dot in a folder does not end the name of a sample', async (context) => {
  const tar = { 'x/v1.0/a.jpg': '', 'x/v1.0/a.cls': 'cat', 'x/v1.0/b.jpg': '', 'x/v1.0/b.cls': 'dog' };
  const { lines } = await listed(await written(context, { '0.tar': tar }));
  assert.deepEqual(lines, ['0.tar/x/v1.0/a.jpg cat', '0.tar/x/v1.0/b.jpg dog']);
});

test('folders are labels only where all samples lie in one, and tars have their labels in the same files', async (context) => {
  for (const [tars, message] of [
    [{ '0.tar': { 'cat/a.jpg': '', 'b.jpg': '' } }, /found no labels, as beside 0\.tar\/cat\/a\.jpg/],
    [
      { '0.tar': { 'a.jpg': '', 'a.cls': 'cat' }, '1.tar': { 'a.jpg': '', 'a.txt': 'dog' } },
      /1\.tar has its labels in \.txt, and 0\.tar in \.cls;/,
    ],
  ] as const)
    await assert.rejects(listed(await written(context, tars)), refused(message));
});

test('a tar that was replaced by one of the same length is read again', async (context) => {
  const root = await temporaryFolder(context);
  context.mock.method(systemClock, 'wall', () => Date.now() + 60_000);
  for (const [time, label] of ['cat', 'dog'].entries()) {
    await writeFiles(root, { '0.tar': tarFile({ 'a.jpg': '', 'a.cls': label }) });
    await utimes(`${root}/0.tar`, time, time);
    const { lines } = await listed(`${root}/0.tar`, { cacheDirectory: `${root}/cache` });
    assert.deepEqual(lines, [`0.tar/a.jpg ${label}`]);
  }
});
