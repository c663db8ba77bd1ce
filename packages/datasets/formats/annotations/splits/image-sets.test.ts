import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { loadImages, photograph } from '../testing/load-images.ts';
import { readImageSets } from './image-sets.ts';

const files = {
  'ImageSets/Main/train.txt': 'street 1\na\n',
  'ImageSets/Main/mine.txt': 'b\n',
  'ImageSets/Main/cat_train.txt': 'c -1\n',
  'ImageSets/Segmentation/val.txt': 'a\n',
  'ImageSets/Layout/test.txt': 'd\n',
};

test('detection and segmentation each use their own Pascal VOC ImageSets files', async (context) => {
  const root = await folderWith(context, files);
  const known = async (wanted: 'boxes' | 'masks'): Promise<unknown> => {
    const images = ['street 1', 'a', 'b', 'c', 'd'].map((name) => `JPEGImages/${name}.jpg`);
    const source = { root, files: Object.keys(files), wanted };
    const { setOf, isBackground } = await readImageSets(source, { images });
    return images.map((name) => (isBackground(name) ? (setOf(name) ?? 'listed') : 'none'));
  };
  assert.deepEqual(await known('boxes'), ['train', 'train', 'listed', 'none', 'none']);
  assert.deepEqual(await known('masks'), ['none', 'validation', 'none', 'none', 'none']);
});

const lists: readonly (readonly [
  what: string,
  lists: Readonly<Record<string, string>>,
  sets: Readonly<Record<string, string | undefined>>,
])[] = [
  [
    'folders from another machine, and an unlisted split',
    { 'train.txt': 'data/obj/a.jpg\r\ndata/obj/b.jpg\r\n' },
    { 'obj/a.jpg': 'train', 'obj/test/b.jpg': 'test', 'obj/c.jpg': undefined },
  ],
  [
    'frames of several videos, as Datumaro lists them',
    { 'ImageSets/Main/train.txt': 'v1/f0\nv2/f0\n', 'ImageSets/Main/val.txt': 'v3/f0\n' },
    {
      'JPEGImages/v1/f0.jpg': 'train',
      'JPEGImages/v2/f0.jpg': 'train',
      'JPEGImages/v3/f0.png': 'validation',
      'JPEGImages/v4/f0.png': undefined,
    },
  ],
  [
    'folders named after one split and listed in another',
    { 'train.txt': './images/test drive/a.jpg\n', 'val.txt': 'images\\b.jpg\n' },
    { 'images/test drive/a.jpg': 'train', 'images/b.jpg': 'validation' },
  ],
  [
    'bare names that several images share, in two files',
    { 'train.txt': 'f0.jpg\nf1.jpg\n', 'val.txt': 'f0.jpg\n' },
    { 'v1/f0.jpg': undefined, 'v2/f0.jpg': undefined, 'v1/f1.jpg': 'train', 'v2/f1.jpg': 'train' },
  ],
  [
    'VOC2007 and VOC2012 in a common parent folder',
    { 'VOC2007/ImageSets/Main/train.txt': '1\n', 'VOC2012/ImageSets/Main/val.txt': '1\n' },
    { 'VOC2007/JPEGImages/1.jpg': 'train', 'VOC2012/JPEGImages/1.jpg': 'validation' },
  ],
];

for (const [what, texts, sets] of lists) {
  test(`split files define the splits of ${what}`, async (context) => {
    const root = await folderWith(context, texts);
    const source = { root, files: Object.keys(texts), wanted: 'boxes' } as const;
    const { setOf } = await readImageSets(source, { images: Object.keys(sets) });
    assert.deepEqual(Object.fromEntries(Object.keys(sets).map((image) => [image, setOf(image)])), sets);
  });
}

const image = await photograph({ width: 10, height: 8 });
const xml =
  '<annotation><object><name>cat</name><bndbox><xmin>1</xmin><ymin>2</ymin><xmax>5</xmax><ymax>6</ymax></bndbox></object></annotation>';

test('images that no Pascal VOC split file lists are skipped with a warning', async (context) => {
  const root = await temporaryFolder(context);
  const names = ['a', 'b', 'c'];
  const of = 'VOCdevkit/VOC2012';
  await writeFiles(root, {
    ...Object.fromEntries(names.map((name) => [`${of}/JPEGImages/${name}.jpg`, image])),
    ...Object.fromEntries(names.map((name) => [`${of}/Annotations/${name}.xml`, xml])),
    [`${of}/ImageSets/Main/train.txt`]: 'a\n',
    [`${of}/ImageSets/Main/val.txt`]: 'b\n',
  });
  for (const location of [root, `${root}/VOCdevkit`, `${root}/${of}`]) {
    const { taken, warnings } = await loadImages(location);
    assert.deepEqual(
      taken.map(({ set }) => set),
      ['train', 'validation'],
      location,
    );
    assert.match(warnings.join(), /^not used: the file \S*JPEGImages\/c\.jpg; .*without a split"\]$/);
  }
  await writeFiles(root, { [`${of}/ImageSets/Main/train.txt`]: '' });
  assert.equal((await loadImages(root)).taken.length, 3, 'nothing is left to learn from');
});

test('the entry v1/a.jpg in train.txt does not match the image v2/a.png', async (context) => {
  const root = await temporaryFolder(context);
  const texts = { 'train.txt': 'v1/a.jpg\nb\n', 'val.txt': Buffer.from('\uFEFFc\r\n', 'utf16le') };
  await writeFiles(root, texts);
  const images = ['v1/a.jpg', 'v2/a.png', 'test/b.jpg', 'c.jpg'];
  const { setOf, isBackground } = await readImageSets({ root, files: Object.keys(texts), wanted: 'boxes' }, { images });
  const sets = images.map((name) => (isBackground(name) ? setOf(name) : 'none'));
  assert.deepEqual(sets, ['train', 'none', 'test', 'validation']);
});

test('an image that no split file lists is skipped if there is a train.txt and a second split file', async (context) => {
  const root = await folderWith(context, { 'train.txt': ' a \n', 'valid.txt': 'b\n', 'test.txt': 'c\n' });
  const images = ['a.jpg', 'b.jpg', 'c.jpg', 'd.jpg'];
  const inNone = async (...files: readonly string[]) => {
    const { isInNone } = await readImageSets({ root, files, wanted: 'boxes' }, { images });
    return images.filter(isInNone);
  };
  assert.deepEqual(await inNone('train.txt', 'test.txt'), ['b.jpg', 'd.jpg']);
  assert.deepEqual(await inNone('train.txt', 'valid.txt'), ['c.jpg', 'd.jpg']);
  assert.deepEqual([await inNone('train.txt'), await inNone('valid.txt', 'test.txt')], [[], []]);
});

test('the test images may be in a subfolder of the training folder', async () => {
  const splitPaths = [
    { set: 'train', location: '/data', isFolder: true },
    { set: 'test', location: '/data/late', isFolder: true },
  ] as const;
  const images = ['a.jpg', 'late/b.jpg', 'later/c.jpg', 'too/late/d.jpg'];
  const source = { root: '/data', files: [], wanted: 'boxes' } as const;
  const { setOf } = await readImageSets(source, { images, splitPaths });
  assert.deepEqual(images.map(setOf), ['train', 'test', 'train', 'train']);
});

test('the split files named in data.yaml take precedence over other split files', async (context) => {
  const root = await temporaryFolder(context);
  const texts = { 'ImageSets/train.txt': 'a', 'ImageSets/val.txt': 'b', 'ImageSets/mine.txt': 'c' };
  await writeFiles(root, texts);
  const source = { root, files: Object.keys(texts), wanted: 'boxes' } as const;
  const images = ['a.jpg', 'b.jpg', 'c.jpg', 'd.jpg'];
  assert.deepEqual(images.filter((await readImageSets(source, { images })).isInNone), ['d.jpg']);
  const splitPaths = [
    { set: 'train', location: `${root}/ImageSets/train.txt`, isFolder: false },
    { set: 'test', location: `${root}/ImageSets/mine.txt`, isFolder: false },
  ] as const;
  assert.deepEqual(images.filter((await readImageSets(source, { images, splitPaths })).isInNone), ['b.jpg', 'd.jpg']);
});
