import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import { SampleList } from '../../sample-list.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { FileFinder } from '../shared/find-file.ts';
import { ClassIndices } from './classes/class-indices.ts';
import { findClassList } from './classes/class-list.ts';
import { mergeClasses } from './classes/remap-classes.ts';
import { normalizeClassName } from './classes/reserved-classes.ts';
import { objectOf } from './coco/coco-object.ts';
import { convertAnnotations } from './convert-annotations.ts';
import { groupOf } from './image-list.ts';
import { LabelMistakes } from './label-mistakes.ts';
import { shapeObject } from './labelme-shape.ts';
import type { AnnotationType, ListedMask } from './listed-image.ts';
import { classIndexMask, connectedComponents } from './masks/convert-mask.ts';
import { isWithin, rotatedBoxBounds, scaled, withBounds } from './object-bounds.ts';
import { readXml } from './read-xml.ts';

const golden = goldenFile(import.meta.url);

const size = { width: 100, height: 50 };

test("an object's bounds come from its box, or else from its segmentation", () => {
  const edgesOf = (object: object) => withBounds({ name: 'a', ...object }).edges;
  const polygons = [
    [10, 5, 20, 5, 20, 40],
    [0, 30, 4, 30, 4, 33],
  ];
  assert.deepEqual(edgesOf({ edges: [1, 2, 3, 4], polygons }), [1, 2, 3, 4]);
  assert.deepEqual(edgesOf({ edges: [1, 2, 1, 4], polygons }), [0, 5, 20, 40]);
  // Columns of three: two pixels at the end of the first one, and the first of the second.
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [1, 3, 5] } }), [0, 0, 2, 3]);
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [4, 1, 4] } }), [1, 1, 2, 2]);
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [1, 0, 3, 1, 4] } }), [1, 1, 2, 2]);
  assert.deepEqual(
    [edgesOf({ runs: { width: 3, height: 3, counts: [9] } }), edgesOf({})],
    [
      [0, 0, 0, 0],
      [0, 0, 0, 0],
    ],
  );
  const object = withBounds({ name: 'a', edges: [1, 2, 3, 4], polygons: [[1, 2, 3, 4, 5, 6]] });
  const twice = scaled(object, size, { width: 200, height: 25 });
  assert.deepEqual([twice.edges, twice.polygons], [[2, 1, 6, 2], [[2, 1, 6, 2, 10, 3]]]);
});

test('an object may overshoot the border by one pixel plus 1% of the side', () => {
  const within = (...edges: readonly [number, number, number, number]) => isWithin({ edges }, size);
  assert.deepEqual([within(-2, -1.5, 102, 51.5), within(-2.1, 0, 9, 9), within(0, 0, 9, 51.6)], [true, false, false]);
  assert.deepEqual([within(0, -1.6, 9, 9), within(0, 0, 102.1, 9)], [false, false]);
});

/** Boxes or a mask of objects in an image, and what was wrong with them. */
function fitted(objects: readonly object[], wanted: AnnotationType = 'boxes') {
  const [classes, mistakes] = [new ClassIndices(), new LabelMistakes()];
  const listed = { kind: 'objects', objects } as never;
  const regions = convertAnnotations({ id: 'a.png', location: 'list' }, size, { listed, classes, mistakes, wanted });
  return { regions, names: classes.names, warnings: mistakes.warnings };
}

test('boxes are clipped and deduplicated, and empty ones are skipped', () => {
  const box = { name: 'cat', edges: [10, 10, 20, 20] };
  const { regions, names, warnings } = fitted([
    box,
    box,
    { ...box, name: 'dog' },
    { name: 'cat', edges: [-50, -10, 20, 20] },
    { name: 'cat', edges: [90, 40, 120, 70] },
    { name: 'cat', edges: [200, 10, 220, 20] },
    { name: 'cat', edges: [5, 5, 5, 9] },
    { name: '_background_', edges: [0, 0, 9, 9] },
    { name: 'cow', edges: [1, 1, 2, 2], isIgnored: true },
  ]);
  assert.deepEqual(
    regions.kind === 'boxes' && regions.boxes.map(({ label, edges, isIgnored }) => [names[label], ...edges, isIgnored]),
    [
      ['cat', 10, 10, 20, 20, false],
      ['dog', 10, 10, 20, 20, false],
      ['cat', 0, 0, 20, 20, false],
      ['cat', 90, 40, 100, 50, false],
      ['cow', 1, 1, 2, 2, true],
    ],
  );
  golden('box problems', warnings.toSorted());
});

test('label problems are counted by kind, with the first image', () => {
  const mistakes = new LabelMistakes();
  for (const where of ['a', 'b', 'c']) mistakes.count('scaled', where);
  mistakes.count('cut', 'd');
  assert.deepEqual([mistakes.countOf('scaled'), mistakes.countOf('empty')], [3, 0]);
  assertMessages(mistakes.warnings, [/^3 images .*are rescaled.*\(first in a\)$/, /^1 object clipped .*\(in d\)$/]);
});

test('components are 8-connected, and their boxes are in image pixels', () => {
  const mask: ListedMask = {
    kind: 'mask',
    ...{ width: 4, height: 2, size: { width: 4, height: 2 } },
    values: Uint8Array.of(1, 0, 0, 1, 0, 1, 0, 2),
    names: ['background', 'cat', null],
  };
  assert.deepEqual(connectedComponents(mask, { width: 8, height: 2 }), [
    { name: 'cat', edges: [0, 0, 4, 2] },
    { name: 'cat', edges: [6, 0, 8, 1] },
  ]);
  const below = { ...mask, values: Uint8Array.of(0, 0, 0, 0, 0, 1, 1, 0) };
  assert.deepEqual(connectedComponents(below, { width: 8, height: 6 }), [{ name: 'cat', edges: [2, 3, 6, 6] }]);
  const classes = new ClassIndices();
  classes.of('dog');
  const { classes: numbers } = classIndexMask(mask, classes);
  // Classes are indexed in order of occurrence, and unlabeled pixels have the highest index.
  assert.deepEqual([...numbers], [1, 2, 2, 1, 2, 1, 2, 255]);
});

test('classes are numbered once, whatever their spelling, and keep their names when lists are joined', () => {
  const classes = new ClassIndices();
  assert.deepEqual(
    ['é', 'a', 'e\u0301', 'a'].map((name) => classes.of(name)),
    [0, 1, 0, 1],
  );
  assert.deepEqual([classes.names, classes.unused(['a', 'b', 'b'])], [['é', 'a'], ['b']]);
  const samples = new SampleList('/');
  samples.annotationClasses = ['cat', 'dog'];
  const boxes = [{ label: 0, edges: [0, 0, 1, 1], isIgnored: false }] as const;
  const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
  const joined = mergeClasses(samples, ['cow', 'cat'])({ id: '', file: '', label: '', regions });
  const found = unpackAnnotations(joined.regions as Uint8Array);
  assert.deepEqual(samples.annotationClasses, ['cat', 'dog', 'cow']);
  assert.equal(found.kind === 'boxes' && found.boxes[0]?.label, 2);
  assert.deepEqual(['__background__', 'Background', '_ignore_', '__ignore__', 'ignore'].map(normalizeClassName), [
    'background',
    'background',
    null,
    null,
    'ignore',
  ]);
});

test('class names come from the most likely file', async (context) => {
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

test('a COCO box is left, top, width and height, and a polygon needs three points', () => {
  const read = (value: object) =>
    objectOf({ category_id: 7, ...value }, { classes: new Map([['7', 'cat']]), location: 'here', isAsBefore: false });
  assert.deepEqual(read({ bbox: [1, 2, 3, 4], iscrowd: 1 }), { name: 'cat', isIgnored: true, edges: [1, 2, 4, 6] });
  assert.deepEqual(
    read({
      segmentation: [
        [1, 1, 2, 2],
        [1, 1, 2, 2, 3, 3, 4],
      ],
    }).polygons,
    [[1, 1, 2, 2, 3, 3]],
  );
  assert.deepEqual(read({ segmentation: { size: [2, 3], counts: [1, 5] } }).runs, {
    width: 3,
    height: 2,
    counts: [1, 5],
  });
  assert.throws(() => read({ category_id: 8 }), /here: .*category_id 8; .*: 7/);
});

test('LabelMe shapes become polygons, except lines', async () => {
  const drawn = async (type: string | null, ...points: readonly (readonly [number, number])[]) =>
    (await shapeObject({ label: 'a', points, shape_type: type }))?.polygons?.[0];
  assert.deepEqual(await drawn('rectangle', [5, 1], [2, 8]), [2, 1, 5, 1, 5, 8, 2, 8]);
  const circle = (await drawn('circle', [10, 10], [13, 14])) ?? [];
  assert.deepEqual([circle.length, circle[0], circle[1]], [128, 15, 10]);
  assert.deepEqual(await drawn(null, [0, 0], [1, 0], [1, 1]), [0, 0, 1, 0, 1, 1]);
  assert.deepEqual(
    [await drawn('polygon', [0, 0], [1, 0]), await drawn('line', [0, 0], [1, 0], [1, 1])],
    [undefined, undefined],
  );
});

test('an image is found by its base name, unless that is ambiguous', async (context) => {
  const folder = await temporaryFolder(context);
  const at = (name: string) => path.join(folder, name);
  await writeFiles(folder, { 'a/1.png': '', 'b/1.png': '', 'c/2.png': '', 'c/my cat.png': '' });
  const others = ['a/1.png', 'b/1.png', 'c/2.png'].map(at);
  const finder = new FileFinder({ folders: [at('c'), at('a')], others });
  assert.equal(finder.find('C:\\data\\1.png'), at('a/1.png'));
  assert.equal(finder.find('/upload/0a1b2c3d-my%20cat.png'), at('c/my cat.png'));
  const elsewhere = new FileFinder({ folders: [], others });
  assert.deepEqual([elsewhere.find('x/2.png'), elsewhere.find('x/1.png')], [at('c/2.png'), null]);
});

test('augmented copies from Roboflow are grouped by their original image', () => {
  assert.deepEqual(['a/cat_jpg.rf.0a1b.jpg', 'a/cat.jpg'].map(groupOf), ['cat_jpg', undefined]);
});

test('an object without a box is bounded by its labeled keypoints; keypoints and area are rescaled', () => {
  const object = withBounds({
    name: 'a',
    edges: [0, 0, 0, 0],
    area: 6,
    points: [
      [4, 8, 1],
      [0, 0, 0],
      [10, 2, 1],
    ],
  });
  assert.deepEqual(object.edges, [4, 2, 10, 8]);
  const { points, area } = scaled(object, size, { width: 300, height: 25 });
  assert.deepEqual([points?.flat(), area], [[12, 4, 1, 0, 0, 0, 30, 1, 1], 9]);
});

test('a circle of LabelMe needs two points, and a mask its image', async () => {
  for (const type of ['circle', 'mask'])
    assert.equal(await shapeObject({ label: 'a', points: [[1, 1]], shape_type: type }), null);
});

test('COCO allows an unnested polygon, and RLE as a string', () => {
  const read = (segmentation: object) =>
    objectOf(
      { category_id: 7, segmentation },
      { classes: new Map([['7', 'cat']]), location: 'here', isAsBefore: false },
    );
  assert.deepEqual(read([1, 1, 2, 2, 3, 1]).polygons, [[1, 1, 2, 2, 3, 1]]);
  assert.deepEqual(read({ size: [2, 3], counts: '15' }).runs?.counts, [1, 5]);
});

test('an object is scaled along one side alone, and gets nothing that it did not have', () => {
  const object = { name: 'a', edges: [1, 2, 3, 4] } as const;
  assert.deepEqual(scaled(object, size, { width: 200, height: 50 }), { name: 'a', edges: [2, 2, 6, 4] });
  assert.deepEqual(scaled(object, size, { width: 100, height: 150 }), { name: 'a', edges: [1, 6, 3, 12] });
});

test('a rotated box is replaced by its bounds, in either direction', () => {
  // The angle has the sine 0.6 and the cosine 0.8, which makes 20 x 10 pixels 22 wide and 20 high.
  const angle = (Math.asin(0.6) * 180) / Math.PI;
  for (const degrees of [angle, -angle, 180 + angle]) {
    const edges = rotatedBoxBounds([10, 20, 30, 30], degrees).map((edge) => Number(edge.toFixed(6)));
    assert.deepEqual(edges, [9, 15, 31, 35]);
  }
});

test('objects are not duplicates if an edge, their masks or their keypoints differ', () => {
  const box = { name: 'cat', edges: [0, 0, 9, 9] };
  for (const [wanted, one, other] of [
    ['boxes', {}, { edges: [0, 0, 9, 8] }],
    ['outlines', { polygons: [[0, 0, 9, 0, 9, 9]] }, { runs: { ...size, counts: [0, 9, 4991] } }],
    ['points', { points: [[1, 1, 1]] }, { points: [[2, 2, 1]] }],
  ] as const) {
    const { regions, warnings } = fitted(
      [
        { ...box, ...one },
        { ...box, ...other },
      ],
      wanted,
    );
    const ignored = regions.kind === 'boxes' && regions.boxes.map(({ isIgnored }) => isIgnored);
    assert.deepEqual([ignored, warnings], [[false, false], []], wanted);
  }
});

test('a crowd needs neither keypoints nor a mask', () => {
  const crowd = { name: 'cat', edges: [0, 0, 9, 9], points: [[0, 0, 0]], isIgnored: true };
  for (const wanted of ['points', 'outlines'] as const)
    assertMessages(fitted([crowd], wanted).warnings, [/^1 object .*crowd.*\(in a\.png\)$/]);
});

test('whitespace around reserved class names is ignored', () => {
  assert.deepEqual([' background ', ' __Ignore__ ', 'backgrounds'].map(normalizeClassName), [
    'background',
    null,
    'backgrounds',
  ]);
});

test('XML is read in the encoding that it names, or rejected with its location', async (context) => {
  const root = await temporaryFolder(context);
  const read = async (text: string): Promise<string> => {
    await writeFiles(root, { 'a.xml': Buffer.from(text, 'latin1') });
    return readXml(`${root}/a.xml`);
  };
  const head = '<?xml version="1.0" encoding="ISO-8859-1"?>';
  assert.equal(await read(`${head}<b>Käfer</b>`), `${head}<b>Käfer</b>`);
  for (const [text, found] of [
    ['<a>\nKäfer</a>', 'a.xml:2: .*UTF-8'],
    ['\x1f\x8b\b\0', 'a.xml: .*gzip'],
  ] as const)
    await assert.rejects(read(text), { message: new RegExp(`^${root}/${found}.*XML`) });
});
