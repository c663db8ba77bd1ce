import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { boxLines, loadImages, maskLines, photograph } from './testing/load-images.ts';

const image = await photograph({ width: 10, height: 8 });
const box = (xmin: number | string, ymin: number, xmax: number, ymax: number): string =>
  `<bndbox><xmax>${xmax}</xmax><xmin>${xmin}</xmin><ymin>${ymin}</ymin><ymax>${ymax}</ymax></bndbox>`;
const annotation = (...objects: readonly string[]): string =>
  `<annotation>\n<filename>other</filename><size><width>0</width><height>0</height></size>
  ${objects.map((object) => `<object>${object}</object>`).join('\n')}\n</annotation>`;

const objects: readonly (readonly [what: string, object: string, found: readonly string[]])[] = [
  ['a standard object', `<name>cat</name><difficult>0</difficult>${box(1, 2, 5, 6)}`, ['cat 1 2 5 6']],
  [
    'float coordinates and no difficult flag, as from CVAT,',
    `<name>cat</name>${box('1.25', 2, 5, 6)}`,
    ['cat 1.25 2 5 6'],
  ],
  ['an object marked difficult', `${box(1, 2, 5, 6)}<name>cat</name><difficult>1</difficult>`, ['~cat 1 2 5 6']],
  ['swapped corners', `<name>cat</name>${box(5, 6, 1, 2)}`, ['cat 1 2 5 6']],
  [
    'object parts',
    `<part><name>head</name>${box(1, 2, 2, 3)}</part><name>cat</name>${box(1, 2, 5, 6)}`,
    ['cat 1 2 5 6'],
  ],
  [
    'XML entities in a class name',
    `<name>a &lt;b&gt; &amp; &#34;Zoë&#x22;</name>${box(1, 2, 5, 6)}`,
    ['a <b> & "Zoë" 1 2 5 6'],
  ],
  [
    'a LabelMe segmentation next to a two-point polygon',
    `<name>cat</name><polygon>${'<x>0</x><y>0</y>'.repeat(2)}</polygon><segm><x>1</x><y>2</y><x>5</x><y>2</y><x>5</x><y>6</y></segm>`,
    ['cat 1 2 5 6'],
  ],
  ['a deleted object', `<name>cat</name><deleted>1</deleted>${box(1, 2, 5, 6)}`, []],
];

for (const [what, object, lines] of objects) {
  test(`VOC XML with ${what} is read correctly`, async (context) => {
    const root = await temporaryFolder(context);
    const text = annotation(object, `<name>dog</name>${box(0, 0, 1, 1)}`);
    await writeFiles(root, { 'Annotations/a.xml': text, 'JPEGImages/a.jpg': image });
    const expected = [...lines, 'dog 0 0 1 1'].map((line) =>
      line[0] === '~' ? `JPEGImages/a.jpg ${line}` : `JPEGImages/a.jpg ${line}`,
    );
    assert.deepEqual(boxLines(await loadImages(root)), expected);
  });
}

test('Pascal VOC polygons are read from <pt> elements or from numbered <x1>, <y1> elements', async (context) => {
  const points =
    '<polygon><pt><x>0</x><y>0</y></pt><pt><x>4</x><y>0</y></pt><pt><x>4</x><y>2</y></pt><pt><x>0</x><y>2</y></pt></polygon>';
  const corners = '<polygon><x1>0</x1><y1>0</y1><x2>4</x2><y2>0</y2><x3>4</x3><y3>2</y3><x4>0</x4><y4>2</y4></polygon>';
  for (const polygon of [points, corners]) {
    const root = await folderWith(context, { 'a.xml': annotation(`<name>cat</name>${polygon}`), 'a.jpg': image });
    assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 0 0 4 2']);
    assert.deepEqual(maskLines(await loadImages(root, 'masks')).slice(0, 3), [
      'ccccbbbbbb',
      'ccccbbbbbb',
      'bbbbbbbbbb',
    ]);
  }
});

test('the mask of a Pascal VOC object with several polygons is the union of those polygons', async (context) => {
  const root = await temporaryFolder(context);
  const corners = (left: number): string =>
    `<polygon><x1>${left}</x1><y1>1</y1><x2>${left + 2}</x2><y2>1</y2><x3>${left + 2}</x3><y3>3</y3><x4>${left}</x4><y4>3</y4></polygon>`;
  const cat = `<name>cat</name>${box(1, 1, 8, 3)}${corners(1)}${corners(6)}`;
  await writeFiles(root, { 'a.xml': annotation(cat), 'a.jpg': image });
  assert.equal(maskLines(await loadImages(root, 'masks'))[1], 'bccbbbccbb');
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 1 1 8 3']);
});

test('mask and visualization images in a Pascal VOC dataset are not read as samples', async (context) => {
  const root = await temporaryFolder(context);
  const text = annotation(`<name>cat</name>${box(1, 2, 5, 6)}`);
  await writeFiles(root, {
    'Annotations/a.xml': text,
    'Annotations/b.xml': text,
    'AnnotationsVisualization/b.jpg': image,
    'ImageSets/Main/train.txt': 'a\nb\n',
    'JPEGImages/a.jpg': image,
    'JPEGImages/b.jpg': image,
    'SegmentationClass/a.png': image,
    'SegmentationObject/a.png': image,
  });
  const found = await loadImages(root);
  assert.deepEqual(boxLines(found), ['JPEGImages/a.jpg cat 1 2 5 6', 'JPEGImages/b.jpg cat 1 2 5 6']);
  assert.equal(found.taken.length, 2);
  assert.deepEqual(found.warnings, []);
});

test('1-based coordinates in official Pascal VOC files and Roboflow exports are converted to 0-based', async (context) => {
  const polygon = '<polygon><x1>2</x1><y1>3</y1><x2>6</x2><y2>3</y2><x3>6</x3><y3>5</y3></polygon>';
  for (const [database, lines] of [
    ['The VOC2007 Database', ['a.jpg cat 1 2 5 6', 'a.jpg dog 1 2 5 4']],
    ['roboflow.com', ['a.jpg cat 1 2 5 6', 'a.jpg dog 1 2 5 4']],
    ['Unknown', ['a.jpg cat 2 3 5 6', 'a.jpg dog 2 3 6 5']],
  ] as const) {
    const root = await temporaryFolder(context);
    const text = annotation(`<name>cat</name>${box(2, 3, 5, 6)}`, `<name>dog</name>${polygon}`);
    const source = `<annotation><source><database>${database}</database></source>`;
    await writeFiles(root, { 'a.xml': text.replace('<annotation>', source), 'a.jpg': image });
    assert.deepEqual(boxLines(await loadImages(root)), lines, database);
  }
});

test('ImageSets files define the splits, and images without an XML file are skipped', async (context) => {
  const root = await temporaryFolder(context);
  for (const [name, set] of Object.entries({ a: 'train', b: 'val', c: 'test' })) {
    const text = annotation(`<name>cat</name>${box(1, 2, 5, 6)}`);
    await writeFiles(root, {
      [`Annotations/${name}.xml`]: text,
      [`JPEGImages/${name}.jpg`]: image,
      [`ImageSets/Main/${set}.txt`]: `${name}\n`,
      [`ImageSets/Main/cat_${set}.txt`]: `${name} 1\n`,
    });
  }
  await writeFiles(root, { 'JPEGImages/new.jpg': image });
  const { taken, warnings } = await loadImages(root);
  assert.deepEqual(
    taken.map(({ id, set }) => [id, set]),
    [
      ['JPEGImages/a.jpg', 'train'],
      ['JPEGImages/b.jpg', 'validation'],
      ['JPEGImages/c.jpg', 'test'],
    ],
  );
  assertMessages(warnings, [/^not used: the file JPEGImages\/new\.jpg; .*without labels"\]$/]);
});

test('a malformed Pascal VOC object is rejected with the reason', async (context) => {
  const cases: readonly (readonly [text: string, refused: RegExp])[] = [
    [annotation('<name>cat</name>'), /a\.xml: object 1: found "cat" .*bndbox; .*Pascal VOC/],
    [annotation('<name>cat</name><segm><mask>a_mask_0.png</mask></segm>'), /found "cat" .*"Segmentation mask"/],
    [annotation(`<name>cat</name><polygon>${'<x>1</x><y>2</y>'.repeat(3)}<x>3</x></polygon>`), /found "cat" without/],
    [annotation(box(1, 2, 3, 4)), /a\.xml: object 1: found no name; .*Pascal VOC/],
    [annotation(`<name>cat</name>${box('', 2, 3, 4)}`), /"cat" without .*bndbox/],
  ];
  for (const [text, refused] of cases) {
    const root = await folderWith(context, { 'Annotations/a.xml': text, 'JPEGImages/a.jpg': image });
    await assert.rejects(loadImages(root), { code: 'DataInvalid', message: refused });
  }
});

test('boxes are rescaled to the actual image size if their XML file declares both a width and a height', async (context) => {
  const root = await temporaryFolder(context);
  const cat = `<object><name>cat</name>${box(2, 4, 6, 8)}</object>`;
  for (const [size, edges, warned] of [
    ['<size><width>20</width><height>16</height></size>', '1 2 3 4', 1],
    ['<imagesize><nrows>16</nrows><ncols>20</ncols></imagesize>', '1 2 3 4', 1],
    ['<size><width>0</width><height>16</height></size>', '2 4 6 8', 0],
    ['<size><width>20</width><height>0</height></size>', '2 4 6 8', 0],
  ] as const) {
    await writeFiles(root, { 'a.xml': `<annotation>${size}${cat}</annotation>`, 'a.jpg': image });
    const found = await loadImages(root);
    assert.deepEqual([boxLines(found), found.warnings.length], [[`a.jpg cat ${edges}`], warned], size);
  }
});

test('semantic segmentation rejects a Pascal VOC dataset that has boxes but no polygons', async (context) => {
  const root = await folderWith(context, { 'a.xml': annotation(`<name>cat</name>${box(1, 2, 5, 6)}`), 'a.jpg': image });
  await assert.rejects(loadImages(root, 'masks'), {
    code: 'DataInvalid',
    message: /1 box .*no segmentation in 1 image/,
  });
});
