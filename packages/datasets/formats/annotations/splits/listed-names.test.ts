import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ListedNames } from './listed-names.ts';

type Line = readonly [line: string, set?: SplitName];

const images = ['x/v/0.jpg', 'y/v/0.jpg', 'x/w/1.png'];

const lists: readonly (readonly [what: string, lines: readonly Line[], sets: string])[] = [
  [
    'a listed path matches the image with the longest common suffix',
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
    'a bare file name does not override a listed path',
    [
      ['y/v/0', 'test'],
      ['0', 'train'],
    ],
    'train test -',
  ],
  ['dot segments and empty segments in a listed path are ignored', [['y/../v/.//0.jpg', 'test']], '- test -'],
  [
    'a later entry for a path overrides an earlier entry',
    [
      ['y/v/0', 'test'],
      ['y/v/0', 'train'],
    ],
    '- train -',
  ],
  [
    'a bare file name keeps its split if no other split file disagrees',
    [['0', 'test'], ['0', 'test'], ['0']],
    'test test -',
  ],
  ['an entry without a split does not override an assigned split', [['1', 'test'], ['1'], ['0']], 'listed listed test'],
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

test('a bare image name in a split file does not match same-named images in other folders', () => {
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
