import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { classListIn, findClassList, isClassList } from './class-list.ts';

const listIn = (text: string, file = 'data.yaml') => classListIn(Buffer.from(text, 'latin1'), file);

test('a file without names is no list of classes', () => {
  assert.deepEqual([listIn('epochs: 3'), listIn('\n \n', 'classes.txt')], [null, null]);
});

test('points have their names in a list, or in one for each class, and an empty list pairs none', () => {
  for (const names of ['[head, tail]', '{0: [head, tail], 1: [a, b]}']) {
    const yaml = `names: [fish]\nkpt_shape: [2, 3]\nflip_idx: []\nkpt_oks_sigmas: [0.1, 0.2]\nkpt_names: ${names}`;
    assert.deepEqual(listIn(yaml)?.points, {
      place: 'data.yaml',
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

test('a list that cannot be read is refused with its place', () => {
  const code = 'DataInvalid';
  assert.throws(() => listIn('names: [cat'), { code, message: /^data\.yaml is no well-formed YAML: [^\n]+$/ });
  assert.throws(() => listIn('\x1f\x8b\b\0'), { code, message: /^data\.yaml: found a gzip archive; expected names/ });
  assert.throws(() => listIn('cat\nKäfer\n', 'classes.txt'), {
    code,
    message: /^classes\.txt:2: found letters that are not UTF-8; expected names/,
  });
});

test('names have the numbers that the file gives them, or those of their lines', () => {
  for (const [file, text, names] of [
    ['data.yml', 'names: {2: true, 0: 7}', ['7', undefined, 'true']],
    ['data.yaml', 'names: [cat]\nflip_idx: none\nkpt_oks_sigmas: none\nkpt_names: none', ['cat']],
    ['_classes.csv', 'Pixel Value, Class\n1 , cat, wild\n', [undefined, 'cat, wild']],
    ['from.csv/classes.txt', ' cat \r\rdog\n\n', ['cat', '', 'dog']],
  ] as const)
    assert.deepEqual(Array.from(listIn(text, file)?.names ?? []), names, file);
});

test('lists of classes are known by the names that tools give them', () => {
  const texts = ['classes.txt', 'classnames.txt', 'class_names.txt', 'labels.txt'];
  const lists = [...texts, 'obj.names', '_classes.csv', 'pets.yml', 'pets.yaml', '_darknet.labels'];
  const others = ['my_labels.txt', 'classes.txt.bak', 'classes.csv', 'a.labels'];
  assert.deepEqual([...lists, ...others].filter(isClassList), lists);
});

test('of several lists the likeliest is taken, and one in the folder before its like above it', async (context) => {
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
