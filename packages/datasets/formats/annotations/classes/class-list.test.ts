import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { classListIn, findClassList, isClassList } from './class-list.ts';

const listIn = (text: string, file = 'data.yaml') => classListIn(Buffer.from(text, 'latin1'), file);

test('a blank classes.txt or a YAML file without a names key is not read as a class list', () => {
  assert.deepEqual([listIn('epochs: 3'), listIn('\n \n', 'classes.txt')], [null, null]);
});

test('kpt_names in data.yaml may be a single list or one list per class', () => {
  for (const names of ['[head, tail]', '{0: [head, tail], 1: [a, b]}']) {
    const yaml = `names: [fish]\nkpt_shape: [2, 3]\nflip_idx: []\nkpt_oks_sigmas: [0.1, 0.2]\nkpt_names: ${names}`;
    assert.deepEqual(listIn(yaml)?.points, {
      location: 'data.yaml',
      count: 2,
      numbers: 3,
      names: ['head', 'tail'],
      mirrored: undefined,
      sigmas: [0.1, 0.2],
    });
  }
  assert.equal(listIn('names: [fish]\nkpt_shape: [0, 3]')?.points, undefined);
  assert.equal(listIn('names: [fish]\nkpt_shape: [2, 0]')?.points, undefined);
});

test('an unparsable class list file is rejected with the error location', () => {
  const code = 'DataInvalid';
  assert.throws(() => listIn('names: [cat'), { code, message: /^data\.yaml .*YAML: [^\n]+$/ });
  assert.throws(() => listIn('\x1f\x8b\b\0'), { code, message: /^data\.yaml: .*gzip.*YAML/ });
  assert.throws(() => listIn('cat\nKäfer\n', 'classes.txt'), {
    code,
    message: /^classes\.txt: .*UTF-8.*class names/,
  });
});

test('a class list assigns class indices by line order, unless it gives explicit indices', () => {
  for (const [file, text, names] of [
    ['data.yml', 'names: {2: true, 0: 7}', ['7', undefined, 'true']],
    ['data.yaml', 'names: [cat]\nflip_idx: none\nkpt_oks_sigmas: none\nkpt_names: none', ['cat']],
    ['_classes.csv', 'Pixel Value, Class\n1 , cat, wild\n', [undefined, 'cat, wild']],
    ['from.csv/classes.txt', ' cat \r\rdog\n\n', ['cat', '', 'dog']],
  ] as const)
    assert.deepEqual(Array.from(listIn(text, file)?.names ?? []), names, file);
});

test('class list files are recognized by conventional names such as classes.txt and obj.names', () => {
  const texts = ['classes.txt', 'classnames.txt', 'class_names.txt', 'labels.txt'];
  const lists = [...texts, 'obj.names', '_classes.csv', 'pets.yml', 'pets.yaml', '_darknet.labels'];
  const others = ['my_labels.txt', 'classes.txt.bak', 'classes.csv', 'a.labels'];
  assert.deepEqual([...lists, ...others].filter(isClassList), lists);
});

test('class names are read from data.yaml in preference to classes.txt and other class list files', async (context) => {
  const folder = await temporaryFolder(context);
  const files = ['data.yaml', 'classes.txt', 'obj.names', '_classes.csv', 'pets.yaml', '_darknet.labels'];
  await writeFiles(folder, Object.fromEntries(files.map((file) => [`set/${file}`, 'names: [cat]'])));
  const listAmong = async (some: readonly string[]) =>
    (await findClassList({ root: `${folder}/set`, files: some }))?.file;
  for (const [i, file] of files.entries())
    assert.equal(await listAmong(files.slice(i).reverse()), `${folder}/set/${file}`);
  await writeFiles(folder, { 'classes.txt': 'dog' });
  assert.equal(await listAmong(['classes.txt']), `${folder}/set/classes.txt`);
});

test('class names are read from classes.txt, _classes.csv or data.yaml', async (context) => {
  const root = await temporaryFolder(context);
  const files = {
    'a/classes.txt': 'deep\n',
    'classes.txt': 'cat\r\ndog\n\n',
    'labels/_classes.csv': 'Pixel Value, Class\n0, background\n2, road\n',
  };
  await writeFiles(root, files);
  const listIn = async (...names: readonly string[]) => (await findClassList({ root, files: names }))?.names;
  assert.deepEqual(await listIn(...Object.keys(files)), ['cat', 'dog']);
  assert.deepEqual(Array.from((await listIn('labels/_classes.csv')) ?? []), ['background', undefined, 'road']);
  await writeFiles(root, { 'data.yaml': 'names: {1: dog, 0: 7}\nkpt_shape: [17, 3]\n' });
  const list = await findClassList({ root, files: ['classes.txt', 'data.yaml'] });
  assert.deepEqual([list?.names, list?.points?.count, list?.points?.numbers], [['7', 'dog'], 17, 3]);
});
