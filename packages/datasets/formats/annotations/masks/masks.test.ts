import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, loadImages, maskLines, photograph } from '../testing/load-images.ts';

const image = await photograph({ width: 4, height: 2 });

/** Makes a gray mask of 4 x 2 pixels. */
function gray(...values: readonly number[]): Promise<Buffer> {
  return sharp(Buffer.from(values), { raw: { width: 4, height: 2, channels: 1 } })
    .toColourspace('b-w')
    .png()
    .toBuffer();
}

function colors(...values: readonly (readonly [number, number, number])[]): Promise<Buffer> {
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
const numbers = await gray(0, 1, 1, 0, 0, 2, 2, 255);

const sets: readonly (readonly [
  what: string,
  files: Readonly<Record<string, string | Buffer>>,
  lines: readonly string[],
  warned?: RegExp,
])[] = [
  [
    'CVAT colors',
    {
      'labelmap.txt': labelmap,
      'JPEGImages/a.jpg': image,
      'SegmentationClass/a.png': await colors(black, red, red, black, edge, green, green, black),
      'SegmentationObject/a.png': await colors(black, red, green, black, black, black, black, black),
      'ImageSets/Segmentation/default.txt': 'a\n',
    },
    ['bddb', '?ccb'],
  ],
  [
    'Pascal VOC colors, the default of a color map without colors',
    {
      'labelmap.txt': '# label:color_rgb:parts:actions\nbackground:::\ndog:::\ncat "<x>":::\n',
      'JPEGImages/a.jpg': image,
      'SegmentationClass/a.png': await colors(black, red, red, black, edge, green, green, black),
    },
    ['bddb', '?ccb'],
  ],
  [
    'gray levels in a color map',
    {
      'images/a.jpg': image,
      'masks/a.png': await gray(0, 100, 100, 0, 0, 255, 255, 0),
      'labelmap.txt': 'background:0,0,0::\ncat:100,100,100::\ndog:255,255,255::\n',
    },
    ['bccb', 'bddb'],
  ],
  [
    'a valid mask next to a mask whose image is missing',
    { 'a.jpg': image, 'a_mask.png': numbers, 'b_mask.png': numbers, 'classes.txt': 'cat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'class names from index 1, without a background',
    {
      'images/a.jpg': image,
      'masks/a.png': await gray(1, 1, 1, 1, 2, 2, 2, 2),
      'data.yaml': 'names: {1: cat, 2: dog}',
    },
    ['cccc', 'dddd'],
  ],
  [
    'class indices with a class list',
    { 'images/a.jpg': image, 'masks/a.png': numbers, 'classes.txt': 'background\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'class indices with a class list that omits the background',
    { 'images/a.jpg': image, 'masks/a.png': numbers, 'classes.txt': 'cat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'LabelMe class indices',
    { 'JPEGImages/a.jpg': image, 'SegmentationClass/a.png': numbers, 'class_names.txt': '_background_\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'labelme2voc output with visualizations',
    {
      'JPEGImages/a.jpg': image,
      'SegmentationClassPNG/a.png': numbers,
      'SegmentationClassVisualization/a.jpg': image,
      'SegmentationObjectPNG/a.png': numbers,
      'class_names.txt': '_background_\ncat\ndog',
    },
    ['bccb', 'bdd?'],
  ],
  [
    'a Roboflow export',
    {
      'train/a.jpg': image,
      'train/a_mask.png': numbers,
      'train/_classes.csv': 'Pixel Value, Class\n0, background\n1, cat\n2, dog\n',
    },
    ['bccb', 'bdd?'],
  ],
  [
    'class indices without a class list',
    { 'img/a.jpg': image, 'gt/a.png': numbers },
    ['b11b', 'b22?'],
    /pixel values.*classes\.txt/,
  ],
  [
    'black and white',
    { 'images/a.jpg': image, 'masks/a.png': await gray(0, 255, 255, 0, 0, 0, 0, 0) },
    ['boob', 'bbbb'],
  ],
  [
    'the mmsegmentation folder layout',
    { 'img_dir/train/a.jpg': image, 'ann_dir/train/a.png': numbers, 'classes.txt': 'background\ncat\ndog' },
    ['bccb', 'bdd?'],
  ],
  [
    'black and white as RGB',
    { 'a.jpg': image, 'a.png': await colors(...[0, 255, 255, 0, 0, 0, 0, 0].map((v) => [v, v, v] as const)) },
    ['boob', 'bbbb'],
  ],
  [
    'black and white with a class name',
    { 'a.jpg': image, 'a_mask.png': await gray(0, 255, 255, 0, 0, 0, 0, 0), 'classes.txt': 'crack\n' },
    ['bccb', 'bbbb'],
  ],
  [
    'masks that an unrelated XML file mentions',
    { 'images/a.jpg': image, 'masks/a.png': numbers, 'album.xml': '<album><image name="a.png"/></album>' },
    ['b11b', 'b22?'],
    /pixel values.*classes\.txt/,
  ],
  [
    'a class list without a background class',
    { 'images/a.jpg': image, 'masks/a.png': numbers, 'classes.txt': 'sky\nroad\nwood\ntown' },
    ['srrs', 'sww?'],
    /classes\.txt .*no background.* 0 .*"sky"/,
  ],
];

for (const [what, files, lines, warned] of sets) {
  test(`masks are read: ${what}`, async (context) => {
    const root = await folderWith(context, files);
    const found = await loadImages(root, 'masks');
    assert.equal(found.taken.length, 1);
    assert.deepEqual(maskLines(found), lines);
    assert.match(found.warnings.filter((warning) => !/never occur/.test(warning)).join(), warned ?? /^$/);
  });
}

test('object detection derives one bounding box from each connected region of a mask', async (context) => {
  const root = await temporaryFolder(context);
  const mask = await gray(1, 0, 2, 0, 1, 0, 0, 2);
  await writeFiles(root, {
    'images/a.jpg': await photograph({ width: 8, height: 4 }),
    'masks/a.png': mask,
    'classes.txt': 'cat\ndog',
  });
  assert.deepEqual(boxLines(await loadImages(root)), ['images/a.jpg cat 0 0 2 4', 'images/a.jpg dog 4 0 8 4']);
});

test('unusable masks, such as JPEG or background-only masks, are rejected with the reason', async (context) => {
  const turned = await sharp(await gray(0, 1, 1, 0, 0, 0, 0, 0))
    .rotate(90)
    .png()
    .toBuffer();
  const cases: readonly (readonly [files: Readonly<Record<string, string | Buffer>>, refused: RegExp])[] = [
    [{ 'masks/a.jpg': image }, /mask masks\/a\.jpg, .*JPEG.*PNG/],
    [{ 'masks/a.webp': image }, /found the mask masks\/a\.webp; expected masks saved as PNG$/],
    [{ 'images/a_mask.jpg': image }, /mask images\/a_mask\.jpg, .*JPEG/],
    [{ 'masks/a.png': await gray(0, 0, 0, 0, 0, 0, 0, 0) }, /no object .*than background$/],
    [{ 'masks/a.png': image }, /a\.png: .*not a PNG/],
    [{ 'masks/a.png': numbers.subarray(0, 60) }, /a\.png: .*truncated/],
    [{ 'masks/a.png': numbers, 'classes.txt': 'background\ncat' }, /a\.png: .*value 2 at 1, 1; .*below 2/],
    [
      { 'masks/a.png': await colors(black, red, red, red, red, red, red, red) },
      /color 128,0,0 at 1, 0; .*labelmap\.txt/,
    ],
    [
      { 'masks/a.png': await colors(black, red, [1, 2, 3], red, red, red, red, red), 'labelmap.txt': labelmap },
      /color 1,2,3 at 2, 0; .*listed in .*labelmap\.txt/,
    ],
    [{ 'masks/a.png': turned }, /a\.png: images\/a\.jpg is 4 x 2 .* 2 x 4; .*EXIF/],
    [{ 'masks/task-1-annotation-2-by-1-tag-cat-0.png': numbers }, /after a task .*"Brush labels to COCO"/],
    [
      { 'Masks/default/a_mask_0.png': numbers, 'Annotations/default/a.xml': '<annotation></annotation>' },
      /per-object mask.*"LabelMe".*"Segmentation mask"/,
    ],
  ];
  for (const [i, [files, refused]] of cases.entries()) {
    const root = await folderWith(context, { 'images/a.jpg': image, ...files });
    await assert.rejects(loadImages(root, 'masks'), { code: 'DataInvalid', message: refused }, `case ${i}`);
  }
});

test('mask pixel values are mapped to classes by the order in labelmap.txt or classes.txt', async (context) => {
  const indexed = await sharp(await colors(black, green, green, black, black, red, red, edge))
    .png({ palette: true })
    .toBuffer();
  for (const files of [
    { 'masks/a.png': numbers, 'labelmap.txt': labelmap },
    { 'masks/a.png': indexed, 'labelmap.txt': labelmap },
    { 'masks/a.png': numbers, 'classes.txt': '__ignore__\n_background_\ncat\ndog' },
  ]) {
    const root = await folderWith(context, { 'images/a.jpg': image, ...files });
    assert.deepEqual(maskLines(await loadImages(root, 'masks')), ['bccb', 'bdd?']);
  }
});

test('mask files are recognized by words such as mask, gt or seg in their file or folder names', async (context) => {
  const root = await temporaryFolder(context);
  const folders = ['Mask', 'annotations', 'annots', 'labels', 'GroundTruth', 'trimaps'].map((folder) => `${folder}/#`);
  const names = ['mask_#', 'label-#', 'seg #', 'gt_#', '#_masks', '#.label', '#-seg', '#_segmentation', '#_gt', '#_L'];
  const places = [...folders, ...names.map((name) => `images/${name}`)];
  for (const [i, location] of places.entries())
    await writeFiles(root, { [`images/${i}.jpg`]: image, [`${location.replace('#', String(i))}.png`]: numbers });
  assert.equal((await loadImages(root, 'masks')).taken.length, places.length);
});

test('a segmentation dataset with only a masks/ folder and no images is rejected', async (context) => {
  const root = await folderWith(context, { 'masks/a.png': numbers });
  await assert.rejects(loadImages(root, 'masks'), /found 1 \.png; expected masks in/);
});
