import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, maskLines, photograph, takePictures } from '../testing/take-pictures.ts';

const picture = await photograph({ width: 4, height: 2 });

/** Makes a grey mask of 4 x 2 places. */
function grey(...values: readonly number[]): Promise<Buffer> {
  return sharp(Buffer.from(values), { raw: { width: 4, height: 2, channels: 1 } })
    .toColourspace('b-w')
    .png()
    .toBuffer();
}

function colours(...values: readonly (readonly [number, number, number])[]): Promise<Buffer> {
  return sharp(Buffer.from(values.flat()), { raw: { width: 4, height: 2, channels: 3 } })
    .png()
    .toBuffer();
}

const [black, red, green, edge] = [
  [0, 0, 0],
  [128, 0, 0],
  [0, 128, 0],
  [224, 224, 192],
] as const;
const labelmap = '# label:color_rgb:parts:actions\nbackground:0,0,0::\ncat:0,128,0::\ndog:128,0,0::\n';
const numbers = await grey(0, 1, 1, 0, 0, 2, 2, 255);

const sets: readonly (readonly [
  what: string,
  files: Readonly<Record<string, string | Buffer>>,
  lines: readonly string[],
  warned?: RegExp,
])[] = [
  [
    'colours of CVAT',
    {
      'labelmap.txt': labelmap,
      'JPEGImages/a.jpg': picture,
      'SegmentationClass/a.png': await colours(black, red, red, black, edge, green, green, black),
      'SegmentationObject/a.png': await colours(black, red, green, black, black, black, black, black),
      'ImageSets/Segmentation/default.txt': 'a\n',
    },
    ['bddb', '?ccb'],
  ],
  [
    'colours of Pascal VOC, which a list without colours means',
    {
      'labelmap.txt': '# label:color_rgb:parts:actions\nbackground:::\ndog:::\ncat "<x>":::\n',
      'JPEGImages/a.jpg': picture,
      'SegmentationClass/a.png': await colours(black, red, red, black, edge, green, green, black),
    },
    ['bddb', '?ccb'],
  ],
  [
    'greys that a list of colours names',
    {
      'images/a.jpg': picture,
      'masks/a.png': await grey(0, 100, 100, 0, 0, 255, 255, 0),
      'labelmap.txt': 'background:0,0,0::\ncat:100,100,100::\ndog:255,255,255::\n',
    },
    ['bccb', 'bddb'],
  ],
  [
    'a mask beside one whose picture is gone',
    { 'a.jpg': picture, 'a_mask.png': numbers, 'b_mask.png': numbers, 'classes.txt': 'cat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'names from 1, in masks without a background',
    {
      'images/a.jpg': picture,
      'masks/a.png': await grey(1, 1, 1, 1, 2, 2, 2, 2),
      'data.yaml': 'names: {1: cat, 2: dog}',
    },
    ['cccc', 'dddd'],
  ],
  [
    'numbers with names',
    { 'images/a.jpg': picture, 'masks/a.png': numbers, 'classes.txt': 'background\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'numbers with names of objects alone',
    { 'images/a.jpg': picture, 'masks/a.png': numbers, 'classes.txt': 'cat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'numbers of LabelMe',
    { 'JPEGImages/a.jpg': picture, 'SegmentationClass/a.png': numbers, 'class_names.txt': '_background_\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'what labelme2voc makes, with pictures of masks',
    {
      'JPEGImages/a.jpg': picture,
      'SegmentationClassPNG/a.png': numbers,
      'SegmentationClassVisualization/a.jpg': picture,
      'SegmentationObjectPNG/a.png': numbers,
      'class_names.txt': '_background_\ncat\ndog',
    },
    ['bccb', 'bdd?'],
  ],
  [
    'masks of Roboflow',
    {
      'train/a.jpg': picture,
      'train/a_mask.png': numbers,
      'train/_classes.csv': 'Pixel Value, Class\n0, background\n1, cat\n2, dog\n',
    },
    ['bccb', 'bdd?'],
  ],
  [
    'numbers without names',
    { 'img/a.jpg': picture, 'gt/a.png': numbers },
    ['b11b', 'b22?'],
    /called by their numbers: a classes\.txt/,
  ],
  [
    'black and white',
    { 'images/a.jpg': picture, 'masks/a.png': await grey(0, 255, 255, 0, 0, 0, 0, 0) },
    ['boob', 'bbbb'],
  ],
  [
    'folders of mmsegmentation',
    { 'img_dir/train/a.jpg': picture, 'ann_dir/train/a.png': numbers, 'classes.txt': 'background\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'black and white in colours',
    { 'a.jpg': picture, 'a.png': await colours(...[0, 255, 255, 0, 0, 0, 0, 0].map((v) => [v, v, v] as const)) },
    ['boob', 'bbbb'],
  ],
  [
    'black and white with a name',
    { 'a.jpg': picture, 'a_mask.png': await grey(0, 255, 255, 0, 0, 0, 0, 0), 'classes.txt': 'crack\n' },
    ['bccb', 'bbbb'],
  ],
  [
    'masks that the XML of another program names',
    { 'images/a.jpg': picture, 'masks/a.png': numbers, 'album.xml': '<album><image name="a.png"/></album>' },
    ['b11b', 'b22?'],
    /called by their numbers/,
  ],
  [
    'names without a background',
    { 'images/a.jpg': picture, 'masks/a.png': numbers, 'classes.txt': 'sky\nroad\nwood\ntown' },
    ['srrs', 'sww?'],
    /classes\.txt names no background, so that 0 is "sky" in the masks/,
  ],
];

for (const [what, files, lines, warned] of sets) {
  test(`masks are read: ${what}`, async (context) => {
    const root = await temporaryFolder(context);
    await writeFiles(root, files);
    const found = await takePictures(root, 'masks');
    assert.equal(found.taken.length, 1);
    assert.deepEqual(maskLines(found), lines);
    assert.match(found.warnings.filter((warning) => !/never occur/.test(warning)).join(), warned ?? /^$/);
  });
}

test('a box is around each region of a class', async (context) => {
  const root = await temporaryFolder(context);
  const mask = await grey(1, 0, 2, 0, 1, 0, 0, 2);
  await writeFiles(root, {
    'images/a.jpg': await photograph({ width: 8, height: 4 }),
    'masks/a.png': mask,
    'classes.txt': 'cat\ndog',
  });
  assert.deepEqual(boxLines(await takePictures(root)), ['images/a.jpg cat 0 0 2 4', 'images/a.jpg dog 4 0 8 4']);
});

test('what has no one meaning is refused', async (context) => {
  const turned = await sharp(await grey(0, 1, 1, 0, 0, 0, 0, 0))
    .rotate(90)
    .png()
    .toBuffer();
  const cases: readonly (readonly [files: Readonly<Record<string, string | Buffer>>, refused: RegExp])[] = [
    [
      { 'masks/a.jpg': picture },
      /found the mask masks\/a\.jpg, in which the values .* are not what they were; expected masks saved as PNG/,
    ],
    [{ 'masks/a.webp': picture }, /found the mask masks\/a\.webp; expected masks saved as PNG$/],
    [{ 'images/a_mask.jpg': picture }, /found the mask images\/a_mask\.jpg, in which/],
    [
      { 'masks/a.png': await grey(0, 0, 0, 0, 0, 0, 0, 0) },
      /found no object .*; expected masks that show more than background$/,
    ],
    [{ 'masks/a.png': picture }, /a\.png: found a file that is no PNG/],
    [{ 'masks/a.png': numbers.subarray(0, 60) }, /a\.png: found a PNG that is damaged or cut short/],
    [
      { 'masks/a.png': numbers, 'classes.txt': 'background\ncat' },
      /a\.png: found the value 2 at 1, 1; expected a number below 2/,
    ],
    [
      { 'masks/a.png': await colours(black, red, red, red, red, red, red, red) },
      /found the colour 128,0,0 at 1, 0; expected .*labelmap\.txt/,
    ],
    [
      { 'masks/a.png': await colours(black, red, [1, 2, 3], red, red, red, red, red), 'labelmap.txt': labelmap },
      /found the colour 1,2,3 at 2, 0; expected a colour that .*labelmap\.txt has/,
    ],
    [
      { 'masks/a.png': turned },
      /a\.png: images\/a\.jpg is 4 x 2 pixels and its mask 2 x 4; it was labelled lying on its side/,
    ],
    [
      { 'masks/task-1-annotation-2-by-1-tag-cat-0.png': numbers },
      /called after a task .*; expected the export "Brush labels to COCO"/,
    ],
    [
      { 'Masks/default/a_mask_0.png': numbers, 'Annotations/default/a.xml': '<annotation></annotation>' },
      /the mask of one object, in CVAT's export "LabelMe"; expected its export "Segmentation mask"/,
    ],
  ];
  for (const [i, [files, refused]] of cases.entries()) {
    const root = await temporaryFolder(context);
    await writeFiles(root, { 'images/a.jpg': picture, ...files });
    await assert.rejects(takePictures(root, 'masks'), { code: 'DataInvalid', message: refused }, `case ${i}`);
  }
});

test('numbers follow the order of a list of colours, and a list of LabelMe without its first name', async (context) => {
  const indexed = await sharp(await colours(black, green, green, black, black, red, red, edge))
    .png({ palette: true })
    .toBuffer();
  for (const files of [
    { 'masks/a.png': numbers, 'labelmap.txt': labelmap },
    { 'masks/a.png': indexed, 'labelmap.txt': labelmap },
    { 'masks/a.png': numbers, 'classes.txt': '__ignore__\n_background_\ncat\ndog' },
  ]) {
    const root = await temporaryFolder(context);
    await writeFiles(root, { 'images/a.jpg': picture, ...files });
    assert.deepEqual(maskLines(await takePictures(root, 'masks')), ['bccb', 'bdd?']);
  }
});

test('masks are known by a word in their names or in those of their folders', async (context) => {
  const root = await temporaryFolder(context);
  const folders = ['Mask', 'annotations', 'annots', 'labels', 'GroundTruth', 'trimaps'].map((folder) => `${folder}/#`);
  const names = ['mask_#', 'label-#', 'seg #', 'gt_#', '#_masks', '#.label', '#-seg', '#_segmentation', '#_gt', '#_L'];
  const places = [...folders, ...names.map((name) => `images/${name}`)];
  for (const [i, place] of places.entries())
    await writeFiles(root, { [`images/${i}.jpg`]: picture, [`${place.replace('#', String(i))}.png`]: numbers });
  assert.equal((await takePictures(root, 'masks')).taken.length, places.length);
});

test('pictures that are all called masks are none', async (context) => {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'masks/a.png': numbers });
  await assert.rejects(takePictures(root, 'masks'), /found 1 \.png; expected labels that have places/);
});
