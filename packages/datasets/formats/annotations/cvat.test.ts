import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { boxLines, loadImages, maskLines, photograph } from './testing/load-images.ts';

const image = await photograph({ width: 10, height: 8 });

/** Builds CVAT XML from the attributes and shapes of each image. */
function exported(...images: readonly (readonly [attributes: string, shapes: string])[]): string {
  const labels = '<labels><label><name>cat</name><type>any</type><attributes></attributes></label></labels>';
  const listed = images.map(([attributes, shapes], i) => {
    return `  <image id="${i}" ${attributes} width="10" height="8">\n${shapes}\n  </image>\n`;
  });
  const meta = `<meta><task><name>a task</name>${labels}</task></meta>`;
  return `<?xml version="1.0" encoding="utf-8"?>\n<annotations>\n  <version>1.1</version>\n  ${meta}\n${listed.join('')}</annotations>\n`;
}

const shape = (tag: string, more: string, label = 'cat'): string =>
  `<${tag} label="${label}" source="manual" occluded="0" ${more} z_order="0">\n      <attribute name="size"></attribute>\n    </${tag}>`;
const box = shape('box', 'xtl="1.00" ytl="2.00" xbr="5.00" ybr="6.00"');

const shapes: readonly (readonly [what: string, shapes: string, lines: readonly string[]])[] = [
  ['a box', box, ['cat 1 2 5 6']],
  ['a rotated box', shape('box', 'xtl="2.00" ytl="3.00" xbr="8.00" ybr="5.00" rotation="90.00"'), ['cat 4 1 6 7']],
  ['a polygon', shape('polygon', 'points="1.00,1.00;4.00,1.00;4.00,3.50"'), ['cat 1 1 4 3.5']],
  ['an ellipse', shape('ellipse', 'cx="5.00" cy="4.00" rx="3.00" ry="1.00"'), ['cat 2 3 8 5']],
  ['a rotated ellipse', shape('ellipse', 'cx="5.00" cy="4.00" rx="3.00" ry="1.00" rotation="90.00"'), ['cat 4 1 6 7']],
  ['a mask', shape('mask', 'rle="1, 2, 1, 2" left="2" top="3" width="3" height="2"'), ['cat 3 3 5 5']],
  [
    'a group of two polygons',
    [1, 6].map((x) => shape('polygon', `points="${x},1;${x + 2},1;${x + 2},3" group_id="4"`)).join('\n'),
    ['cat 1 1 8 3'],
  ],
  [
    'each label of a group',
    [
      shape('polygon', 'points="1,1;3,1;3,3" group_id="4"'),
      shape('polygon', 'points="6,1;8,1;8,3" group_id="4"', 'dog'),
    ].join('\n'),
    ['cat 1 1 3 3', 'dog 6 1 8 3'],
  ],
  [
    'each box and each polygon in a mixed group',
    [box, shape('polygon', 'points="6,1;8,1;8,3"'), shape('box', 'xtl="0" ytl="0" xbr="1" ybr="1"')]
      .join('\n')
      .replaceAll('z_order', 'group_id="4" z_order'),
    ['cat 1 2 5 6', 'cat 6 1 8 3', 'cat 0 0 1 1'],
  ],
  ['a self-closing element with single quotes', "<box label='cat' xtl='1' ytl='2' xbr='5' ybr='6'/>", ['cat 1 2 5 6']],
  [
    'each group and each ungrouped polygon',
    ['group_id="4"', 'group_id="5"', '', '']
      .map((group, x) => shape('polygon', `points="${x},1;${x + 2},1;${x},3" ${group}`))
      .join('\n'),
    ['cat 0 1 2 3', 'cat 1 1 3 3', 'cat 2 1 4 3', 'cat 3 1 5 3'],
  ],
  [
    'a box with XML entities in its label',
    shape('box', 'xtl="1" ytl="2" xbr="5" ybr="6"', 'a &lt;b&gt; &amp; c'),
    ['a <b> & c 1 2 5 6'],
  ],
];

for (const [what, written, lines] of shapes) {
  test(`CVAT: ${what} is read as one object`, async (context) => {
    const root = await folderWith(context, {
      'annotations.xml': exported(['name="a.jpg"', written]),
      'images/a.jpg': image,
    });
    const found = await loadImages(root);
    assert.deepEqual(
      boxLines(found),
      lines.map((line) => `images/a.jpg ${line}`),
    );
    assert.deepEqual(found.warnings, []);
  });
}

test("the RLE of a CVAT mask is decoded in row-major order within the mask's bounding box", async (context) => {
  const root = await temporaryFolder(context);
  const mask = shape('mask', 'rle="1, 3, 2, 3" left="2" top="3" width="3" height="3"');
  await writeFiles(root, { 'annotations.xml': exported(['name="a.jpg"', mask]), 'images/a.jpg': image });
  assert.deepEqual(maskLines(await loadImages(root, 'masks')).slice(2, 7), [
    'bbbbbbbbbb',
    'bbbccbbbbb',
    'bbcbbbbbbb',
    'bbcccbbbbb',
    'bbbbbbbbbb',
  ]);
});

test('CVAT polylines, points, skeletons and tags are skipped in object detection', async (context) => {
  const root = await temporaryFolder(context);
  const skeleton = `<skeleton label="man" source="manual" z_order="0">${shape('points', 'points="1,1"')}</skeleton>`;
  const others = [
    shape('polyline', 'points="1,1;2,2"'),
    shape('points', 'points="1,1"'),
    skeleton,
    '<tag label="day"></tag>',
  ];
  const list = exported(['name="a.jpg"', [box, ...others].join('\n')], ['name="b.jpg"', '']);
  await writeFiles(root, { 'annotations.xml': list, 'images/a.jpg': image, 'images/b.jpg': image });
  const found = await loadImages(`${root}/annotations.xml`);
  assert.deepEqual(
    found.taken.map(({ id }) => id),
    ['images/a.jpg', 'images/b.jpg'],
  );
  assert.deepEqual(boxLines(found), ['images/a.jpg cat 1 2 5 6']);
  assertMessages(found.warnings, [/^not used: 1 polyline .*\["polyline", "points", "skeleton", "tag"\]$/]);
});

test('the subset folders of a CVAT project export define the splits', async (context) => {
  const root = await temporaryFolder(context);
  const list = exported(
    ['name="a.jpg" subset="Train" task_id="1"', box],
    ['name="a.jpg" subset="Test" task_id="2"', box],
    ['name="frame_000000" subset="Test" task_id="3"', box],
    ['name="gone.jpg" subset="Test" task_id="3"', box],
  );
  const files = ['Train/a.jpg', 'Test/a.jpg', 'Test/frame_000000.PNG'];
  await writeFiles(root, {
    'annotations.xml': list,
    ...Object.fromEntries(files.map((file) => [`images/${file}`, image])),
  });
  const { taken, missing } = await loadImages(root);
  assert.deepEqual(
    taken.map(({ id, set }) => [id, set]),
    [
      ['images/Train/a.jpg', 'train'],
      ['images/Test/a.jpg', 'test'],
      ['images/Test/frame_000000.PNG', 'test'],
    ],
  );
  assert.deepEqual(missing, ['Test/gone.jpg']);
});

test('a CVAT image with a name such as mask_1.jpg is not mistaken for a segmentation mask', async (context) => {
  for (const [one, other] of [
    ['a_l.jpg', 'a_r.jpg'],
    ['a.jpg', 'a_l.jpg'],
    ['mask_1.jpg', '2.jpg'],
    ['masks/1.png', 'faces/1.png'],
  ] as const) {
    const root = await temporaryFolder(context);
    const polygon = shape('polygon', 'points="1,1;4,1;4,3"');
    const list = exported([`name="${one}"`, polygon], [`name="${other}"`, '']);
    await writeFiles(root, { 'annotations.xml': list, [`images/${one}`]: image, [`images/${other}`]: image });
    for (const wanted of ['boxes', 'masks'] as const) assert.equal((await loadImages(root, wanted)).taken.length, 2);
  }
});

test('CVAT files named train.xml and val.xml define the training and validation splits', async (context) => {
  const root = await folderWith(context, { 'images/a.jpg': image, 'images/b.jpg': image });
  await writeFiles(root, { 'train.xml': exported(['name="a.jpg"', box]), 'val.xml': exported(['name="b.jpg"', box]) });
  const { taken } = await loadImages(root);
  assert.deepEqual(
    taken.map(({ set }) => set),
    ['train', 'validation'],
  );
});

test('an image annotated in several CVAT files gets the objects of all files', async (context) => {
  const root = await temporaryFolder(context);
  const dog = shape('box', 'xtl="2" ytl="3" xbr="4" ybr="5"', 'dog');
  await writeFiles(root, {
    'images/a.jpg': image,
    'one/annotations.xml': exported(['name="a.jpg"', box]),
    'two/annotations.xml': exported(['name="a.jpg"', dog]),
  });
  assert.deepEqual(boxLines(await loadImages(root)), ['images/a.jpg cat 1 2 5 6', 'images/a.jpg dog 2 3 4 5']);
});

const ofVideo =
  '<annotations><version>1.1</version><track id="0" label="cat"><box frame="0"></box></track></annotations>';
const labeled: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  YOLO: { 'labels/a.txt': '0 0.5 0.5 0.4 0.5\n', 'data.yaml': 'names: [cat]\n' },
  LabelMe: {
    'images/a.json': JSON.stringify({
      shapes: [
        {
          label: 'cat',
          points: [
            [3, 2],
            [7, 6],
          ],
          shape_type: 'rectangle',
        },
      ],
    }),
  },
};

for (const [title, labels] of Object.entries(labeled)) {
  test(`${title} annotations are used if a dataset also contains a CVAT file`, async (context) => {
    const root = await folderWith(context, { ...labels, 'annotations.xml': ofVideo, 'images/a.jpg': image });
    assert.deepEqual(boxLines(await loadImages(root)), ['images/a.jpg cat 3 2 7 6']);
  });
}

test('a malformed or unsupported CVAT export is rejected with the reason', async (context) => {
  const cases: readonly (readonly [text: string, refused: RegExp])[] = [
    [
      exported(['name="a.jpg"', shape('box', 'xtl="1" ytl="" xbr="5" ybr="6"')]),
      /annotations\.xml: a\.jpg: box 1: found xtl="1" ytl="" .*; expected numbers/,
    ],
    [
      exported(['name="a.jpg"', shape('mask', 'rle="1, 2" left="2" top="3" width="3" height="2"')]),
      /mask 1: .*rle .*3 pixels.* 3 x 2/,
    ],
    [exported(), /list no images/],
    [ofVideo, /"CVAT for video".*"CVAT for images"/],
    [exported(['name="a.jpg"', shape('points', 'points="1,1"')]), /no object in 1 image, .*; expected boxes/],
  ];
  for (const [text, refused] of cases) {
    const root = await folderWith(context, { 'annotations.xml': text, 'images/a.jpg': image });
    await assert.rejects(loadImages(root), { code: 'DataInvalid', message: refused });
  }
});

test('the rotation angle of a CVAT ellipse is applied clockwise', async (context) => {
  const root = await temporaryFolder(context);
  const ellipse = shape('ellipse', 'cx="5" cy="4" rx="3.8" ry="1" rotation="45"');
  await writeFiles(root, { 'annotations.xml': exported(['name="a.jpg"', ellipse]), 'images/a.jpg': image });
  assert.deepEqual(maskLines(await loadImages(root, 'masks')), [
    'bbbbbbbbbb',
    'bbcbbbbbbb',
    'bbbccbbbbb',
    'bbbcccbbbb',
    'bbbbcccbbb',
    'bbbbbccbbb',
    'bbbbbbbcbb',
    'bbbbbbbbbb',
  ]);
});

test('CVAT shapes are rescaled only if the export gives both image width and height', async (context) => {
  const root = await temporaryFolder(context);
  const list = exported(['name="a.jpg"', box + shape('cuboid', '').repeat(2)]);
  for (const [size, edges, warned] of [
    ['width="20" height="16"', '0.5 1 2.5 3', 2],
    ['width="0" height="16"', '1 2 5 6', 1],
    ['width="20" height="0"', '1 2 5 6', 1],
  ] as const) {
    await writeFiles(root, { 'annotations.xml': list.replace('width="10" height="8"', size), 'a.jpg': image });
    const found = await loadImages(root);
    assert.deepEqual([boxLines(found), found.warnings.length], [[`a.jpg cat ${edges}`], warned], size);
    assert.match(found.warnings.at(-1) ?? '', /^not used: 2 cuboid annotations/);
  }
});

test('the CVAT subset attribute defines the split even without subset folders', async (context) => {
  const root = await folderWith(context, {
    'annotations.xml': exported(['name="a.jpg" subset="Train"', box], ['name="b.jpg" subset="Test"', box]),
    'backup.xml': exported(['name="a.jpg"', box.replace('cat', 'dog')]),
    'images/a.jpg': image,
    'images/b.jpg': image,
  });
  const { taken, names } = await loadImages(root);
  assert.deepEqual([taken.map(({ set }) => set), names], [['train', 'test'], ['cat']]);
});

test('a truncated export is rejected instead of losing its last images', async (context) => {
  const root = await temporaryFolder(context);
  const list = exported(['name="a.jpg"', box], ['name="b.jpg"', box]);
  await writeFiles(root, {
    'annotations.xml': list.slice(0, list.lastIndexOf('<box')),
    'a.jpg': image,
    'b.jpg': image,
  });
  await assert.rejects(loadImages(root), { code: 'DataInvalid', message: /annotations\.xml: .*<\/annotations>/ });
});

test('a CVAT XML attribute is parsed even if its value contains ">" or its "=" has spaces around it', async (context) => {
  const root = await temporaryFolder(context);
  const list = exported(['name = "a.jpg"', box.replace('cat', 'age>5')]);
  await writeFiles(root, { 'annotations.xml': list, 'a.jpg': image });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg age>5 1 2 5 6']);
});
