import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ListedNames } from './listed-names.ts';

type Line = readonly [line: string, set?: SplitName];

const images = ['x/v/0.jpg', 'y/v/0.jpg', 'x/w/1.png'];

const lists: readonly (readonly [what: string, lines: readonly Line[], sets: string])[] = [
  [
    'the longest common end of paths decides',
    [
      ['/home/y/v/0.jpg', 'test'],
      ['x\\v\\0', 'train'],
    ],
    'train test -',
  ],
  ['a path that matches two images equally applies to both', [['z/v/0.jpg', 'train']], 'train train -'],
  [
    'an unknown path matches the only image with its name',
    [
      ['z/0.jpg', 'test'],
      ['z/1.jpg', 'train'],
    ],
    '- - train',
  ],
  [
    'a bare name does not undo a path',
    [
      ['y/v/0', 'test'],
      ['0', 'train'],
    ],
    'train test -',
  ],
  ['dots and empty folders of a path do not count', [['y/../v/.//0.jpg', 'test']], '- test -'],
  [
    'a later path undoes an earlier one',
    [
      ['y/v/0', 'test'],
      ['y/v/0', 'train'],
    ],
    '- train -',
  ],
  ['bare names keep a set that no other list disputes', [['0', 'test'], ['0', 'test'], ['0']], 'test test -'],
  ['a file without a split does not change the split', [['1', 'test'], ['1'], ['0']], 'listed listed test'],
  [
    'bare names have no split once two files disagree',
    [
      ['0', 'train'],
      ['0', 'test'],
      ['0', 'test'],
    ],
    'listed listed -',
  ],
];

for (const [what, lines, sets] of lists) {
  test(what, () => {
    const listed = new ListedNames(images);
    for (const [line, set] of lines) listed.add(line, { folder: '', set });
    const found = images.map((image) => listed.get(image));
    assert.equal(found.map((said) => (said ? (said.set ?? 'listed') : '-')).join(' '), sets);
  });
}

test('a split file covers the images under its own folder, with any image extension', () => {
  for (const extension of 'jpg JPEG jpe jfif png bmp tif tiff webp gif heic heif hif avif'.split(' ')) {
    const all = ['v', 'x/v', 'v2'].map((folder) => `${folder}/0.${extension}`);
    const listed = new ListedNames(all);
    listed.add('0', { folder: 'v', set: 'test' });
    assert.deepEqual(
      all.map((image) => listed.get(image)?.set),
      ['test', undefined, undefined],
      extension,
    );
  }
});
