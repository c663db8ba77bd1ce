import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, loadImages, photograph } from '../testing/load-images.ts';
import { dataFolderOf, requireSplitPaths, splitPathsIn } from './data-yaml.ts';

const image = await photograph({ width: 10, height: 8 });
const box = '0 0.5 0.5 0.4 0.5\n';

/** Labeled images, given by their paths. */
function labeled(...images: readonly string[]): Record<string, string | Buffer> {
  const texts = images.map((file) => file.replace('images', 'labels').replace('.jpg', '.txt'));
  return Object.fromEntries([...images.map((file) => [file, image]), ...texts.map((file) => [file, box])]);
}

const layouts: readonly (readonly [
  what: string,
  yaml: string,
  images: readonly string[],
  sets: readonly (string | undefined)[],
  more?: Readonly<Record<string, string>>,
])[] = [
  [
    'folders of any name',
    'path: /content/pets\ntrain: images/first\nval: images/second',
    ['images/first/a.jpg', 'images/first/b.jpg', 'images/second/c.jpg'],
    ['train', 'train', 'validation'],
  ],
  [
    'one folder that is named after a split, and one that is not',
    'train: batch1/images\nval: val/images',
    ['batch1/images/a.jpg', 'val/images/b.jpg'],
    ['train', 'validation'],
  ],
  [
    'nested folders, and several folders for one split',
    'train: [images/a, images/b]\nval: images/b/late',
    ['images/a/1.jpg', 'images/b/1.jpg', 'images/b/late/1.jpg'],
    ['train', 'train', 'validation'],
  ],
  [
    'text files of image paths',
    'path: .\ntrain: lists/first.txt\nval: lists/second.txt',
    ['images/v1/0.jpg', 'images/v2/0.jpg'],
    ['validation', 'train'],
    { 'lists/first.txt': './images/v2/0.jpg\n', 'lists/second.txt': './images/v1/0.jpg\n' },
  ],
  [
    'missing paths, next to folders named after splits',
    'train: /gone/x.txt\nval: /gone/y.txt',
    ['images/train/a.jpg', 'images/val/b.jpg'],
    ['train', 'validation'],
  ],
  [
    'the same images for two splits',
    'train: images\nval: images',
    ['images/a.jpg', 'images/b.jpg'],
    [undefined, undefined],
  ],
];

for (const [what, yaml, files, sets, more = {}] of layouts) {
  test(`splits are resolved for a data.yaml that lists ${what}`, async (context) => {
    const root = await folderWith(context, { ...labeled(...files), 'data.yaml': `${yaml}\nnames: [cat]\n`, ...more });
    for (const location of [root, `${root}/data.yaml`]) {
      const { taken, warnings } = await loadImages(location);
      assert.deepEqual(
        taken.map(({ id, set }) => [id, set]),
        files.map((file, i) => [file, sets[i]]),
        location,
      );
      assert.deepEqual(warnings, []);
    }
  });
}

test('a data.yaml may refer to images outside its own folder', async (context) => {
  const root = await folderWith(context, {
    ...labeled('sets/pets/images/first/a.jpg', 'sets/pets/images/second/b.jpg', 'sets/other/images/c.jpg'),
    'cfg/birds.yaml': 'names: [owl]\n',
    'cfg/pets.yaml': 'path: ../sets/pets\ntrain: images/first\nval: images/second\nnames: [cat]\n',
    'cfg/plain.yaml': 'train: ../sets/pets/images/first\nval: ../sets/pets/images/second\nnames: [cat]\n',
    'cfg/inner.yaml': 'path: ../sets/pets/images\ntrain: first\nval: second\nnames: [cat]\n',
    'cfg/gone.yaml': 'path: ../sets/fish\ntrain: images/first\nnames: [cat]\n',
  });
  for (const name of ['pets', 'plain', 'inner']) {
    const found = await loadImages(`${root}/cfg/${name}.yaml`);
    assert.deepEqual(boxLines(found), ['images/first/a.jpg cat 3 2 7 6', 'images/second/b.jpg cat 3 2 7 6']);
    assert.deepEqual(
      found.taken.map(({ set }) => set),
      ['train', 'validation'],
    );
  }
  await assert.rejects(loadImages(`${root}/cfg/gone.yaml`), {
    code: 'SourceNotFound',
    message: /cfg\/gone\.yaml: found nothing at .*\/sets\/fish\/images\/first; expected `path`, `train` and `val`/,
  });
});

test('the dataset folder is inferred as the common parent of the split paths in data.yaml', async (context) => {
  const root = await folderWith(context, {
    'pets/images/a/1.jpg': '',
    'pets/more/b/1.jpg': '',
    'pets/lists/a.txt': '',
  });
  await writeFiles(root, { 'images/fish/images/1.jpg': '', 'images/fish/labels/1.txt': '' });
  for (const [yaml, folder] of [
    ['path: ../pets/images\ntrain: a', `${root}/pets/images`],
    ['train: ../pets/images/a\nval: ../pets/more/b', `${root}/pets`],
    ['path: ..\ntrain: .', root],
    ['train: ../pets/lists/a.txt', `${root}/pets/lists`],
    ['path: ../images/fish/images\ntrain: .', `${root}/images/fish`],
  ] as const) {
    await writeFiles(root, { 'cfg/data.yaml': yaml });
    assert.equal(await dataFolderOf(`${root}/cfg/data.yaml`, 'data'), folder, yaml);
    await assert.doesNotReject(requireSplitPaths(`${root}/cfg/data.yaml`, 'data'));
  }
});

test('the keys valid and test in data.yaml define the validation and test splits', async (context) => {
  const root = await temporaryFolder(context);
  const placesIn = async (yaml: string) => {
    await writeFiles(root, { 'data.yaml': yaml, 'a/1.jpg': '', 'b.txt': '' });
    return splitPathsIn(`${root}/data.yaml`);
  };
  assert.deepEqual(await placesIn('path:\ntrain: 7\nvalid: a\ntest: " b.txt"'), [
    { set: 'validation', location: `${root}/a`, isFolder: true },
    { set: 'test', location: `${root}/b.txt`, isFolder: false },
  ]);
  assert.deepEqual(await placesIn('train: [a'), []);
  await assert.rejects(placesIn('train: a\0'), { code: 'DataInvalid', message: /data\.yaml:1: / });
});

test('a subfolder of a YOLO dataset inherits the class names in data.yaml, but not the splits', async (context) => {
  const root = await temporaryFolder(context);
  const yaml = 'train: one/images/a\nval: one/images/b\nnames: [cat]';
  await writeFiles(root, { ...labeled('one/images/a/1.jpg', 'one/images/b/1.jpg'), 'data.yaml': yaml });
  const { taken, names } = await loadImages(`${root}/one`);
  assert.deepEqual([names, taken.map(({ set }) => set)], [['cat'], [undefined, undefined]]);
});

test('relative split paths in data.yaml are resolved to existing folders', async (context) => {
  const root = await folderWith(context, { 'a/1.jpg': '', 'cfg/a/1.jpg': '', 'pets/a/1.jpg': '' });
  for (const [yaml, within, folder] of [
    ['train: a\nval: a', undefined, 'cfg/a'],
    ['train: ../a', undefined, 'cfg/a'],
    ['path: ..\ntrain: a', undefined, 'a'],
    ['path: /of/another/machine/pets\ntrain: a', root, 'pets/a'],
    ['train: a', `${root}/pets`, 'pets/a'],
  ] as const) {
    await writeFiles(root, { 'cfg/data.yaml': yaml });
    const expected = [{ set: 'train', location: `${root}/${folder}`, isFolder: true }];
    assert.deepEqual(await splitPathsIn(`${root}/cfg/data.yaml`, within), expected, yaml);
  }
});

test('a data.yaml is rejected if its splits have no common parent folder', async (context) => {
  const root = await folderWith(context, { 'a/1.jpg': '', 'data.yaml': 'path: .\ntrain: a\nval: /' });
  await assert.rejects(dataFolderOf(`${root}/data.yaml`, 'data'), {
    code: 'DataInvalid',
    message: new RegExp(`^data: ${root}/data.yaml: .* ${root}/a and /; `),
  });
});
