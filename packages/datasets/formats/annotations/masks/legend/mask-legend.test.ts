import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { folderWith } from '../../../../../../test/support/fixtures/temporary-folder.ts';
import { InputLedger } from '../../../accounting/input-ledger.ts';
import { maskValues } from '../../testing/mask-values.ts';
import type { PngValues } from '../png-values.ts';
import { vocColor } from '../voc-colors.ts';
import { applyLegend, findMaskLegend } from './mask-legend.ts';
import { levelOf } from './mask-summary.ts';

type Files = Readonly<Record<string, string>>;

/** Infers the legend from the levels of each mask. */
async function legendOf(context: TestContext, files: Files, masks: readonly (readonly number[])[]) {
  const root = await folderWith(context, files);
  const options = { field: 'data', of: imageModality, wanted: 'masks', ledger: new InputLedger() } as const;
  return findMaskLegend({ ...options, root, files: Object.keys(files), images: [] }, masks);
}

/** Returns the class of each pixel, inferring the legend from this mask alone. */
async function classesOf(context: TestContext, files: Files, mask: PngValues) {
  const legend = await legendOf(context, files, [Array.from(mask.values, (value) => levelOf(value, mask))]);
  const { values, names } = applyLegend(legend, mask, 'a.png');
  return Array.from(values, (index) => names[index]);
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
/** A list of the background and further classes, which are called c1, c2 and so on. */
const listOf = (count: number): Files => ({
  'classes.txt': upTo(count)
    .map((i) => (i === 0 ? 'background' : `c${i}`))
    .join('\n'),
});

const meanings: readonly (readonly [what: string, files: Files, values: number[], classes: (string | null)[]])[] = [
  ['white is the object alongside black', {}, [255, 0], ['object', 'background']],
  ['1 is the object alongside 0', {}, [1, 0], ['object', 'background']],
  ['white is unlabeled alongside class indices', {}, [255, 1, 0], [null, '1', 'background']],
  ['white is the second class if there are two class names', listOf(2), [0, 255], ['background', 'c1']],
  ['white is unlabeled if index 1 occurs and there are two class names', listOf(2), [1, 255], ['c1', null]],
  ['white is unlabeled if there are three class names', listOf(3), [0, 255], ['background', null]],
  ['white is unlabeled if there are 255 class names', listOf(255), [254, 255], ['c254', null]],
  ['white is the last class if there are 256 class names', listOf(256), [254, 255], ['c254', 'c255']],
  ['white is a class alongside widely spaced gray levels', {}, [0, 128, 255], ['background', '128', '255']],
  ['white is a class alongside a single gray level', {}, [128, 255], ['128', '255']],
  ['white is unlabeled alongside sparse indices', {}, [7, 23, 26, 255], ['7', '23', '26', null]],
  ['white is unlabeled alongside large indices', {}, [90, 91, 92, 255], ['90', '91', '92', null]],
  ['widely spaced gray levels map to the class names in order', listOf(3), [255, 0, 128], ['c2', 'background', 'c1']],
  [
    'black is the background if only the other gray levels have names',
    { 'classes.txt': 'a\nb' },
    [0, 85, 170],
    ['background', 'a', 'b'],
  ],
  ['white can be the background', { 'classes.txt': 'a\nb\nbackground' }, [0, 128, 255], ['a', 'b', 'background']],
  ['a color map makes white a class', { 'labelmap.txt': 'a:1,1,1::\nb:255,255,255::' }, [1, 255], ['a', 'b']],
  [
    'a color map makes white unlabeled',
    { 'labelmap.txt': 'a:9,9,9::\n__ignore__:255,255,255::' },
    [9, 255],
    ['a', null],
  ],
  ['class indices may have gaps', { 'data.yaml': 'names: {1: cat, 3: dog}' }, [3, 1], ['dog', 'cat']],
  [
    '0 is the background if the class names start at index 1',
    { 'data.yaml': 'names: {1: cat, 2: dog}' },
    [0, 2],
    ['background', 'dog'],
  ],
];

for (const [what, files, values, classes] of meanings) {
  test(`in a mask, ${what}`, async (context) => {
    assert.deepEqual(await classesOf(context, files, maskValues(values)), classes);
  });
}

const gray = { kind: 'grey', palette: [] } as const;

test("one mask with unusual pixel values does not change a dataset's mapping of pixel values to classes", async (context) => {
  const lists = [{}, listOf(2), listOf(3), { 'classes.txt': 'sky\nroad\nwood' }];
  const usual = [
    [0, 255],
    [0, 1, 2],
    [0, 1, 255],
    [0, 128, 255],
  ];
  const odd = [
    [0, 1],
    [0, 3],
    [0, 255],
    [0, 128],
    [0, 1, 2, 3, 4, 255],
    [-1, 0],
  ];
  for (const files of lists) {
    for (const levels of usual) {
      const classesWith = async (...others: number[][]) => {
        const { classOf } = await legendOf(context, files, [...Array(20).fill(levels), ...others]);
        return levels.map((level) => classOf(level, gray));
      };
      const expected = await classesWith();
      // The list must fit the usual masks.
      if (expected.includes(undefined) || expected[1] === null) continue;
      for (const other of odd) assert.deepEqual(await classesWith(other), expected, `${levels} next to ${other}`);
    }
  }
});

test('pixel value 255 is read as unlabeled if masks contain it together with class indices such as 1', async (context) => {
  const whiteNextTo = async (levels: number[]) =>
    (await legendOf(context, {}, [...Array(10).fill([0, 255]), ...Array(10).fill(levels)])).classOf(255, gray);
  assert.deepEqual([await whiteNextTo([0, 1]), await whiteNextTo([0, 1, 255])], ['255', null]);
});

test('the dataset summary states whether mask value 255 is a class or unlabeled', async (context) => {
  assert.match((await legendOf(context, {}, [[0, 1, 255]])).text, /255 marks unlabeled.*labelmap\.txt.*"NAME:255/);
  assert.match((await legendOf(context, {}, [[0, 128, 255]])).text, /255 is the class "255".*"__ignore__:255/);
  assert.doesNotMatch((await legendOf(context, {}, [[0, 1, 2]])).text, /255/);
});

test('a segmentation mask with more than 255 distinct values is rejected', async (context) => {
  assert.equal((await classesOf(context, {}, maskValues(upTo(255)))).at(-1), '254');
  await assert.rejects(classesOf(context, {}, maskValues(upTo(256))), /a\.png: found the value 255 at 255, 0;/);
});

test('a colored mask without a color map is rejected, naming the first colored pixel', async (context) => {
  const more = { kind: 'colour', width: 2, whole: { width: 6, height: 10 } } as const;
  const mask = maskValues([0, 0xffffff, 0, 0x010201], more);
  for (const files of [{}, listOf(3)])
    await assert.rejects(classesOf(context, files, mask), {
      code: 'DataInvalid',
      message: /^a\.png: .*color 1,2,1 at 3, 5; .*labelmap\.txt/,
    });
});

test('class indices are mapped to the colors of the standard Pascal VOC palette', () => {
  const colors = [0x000000, 0x800000, 0x008000, 0x000080, 0x400000, 0xc08080, 0x004080, 0xe0e0c0];
  assert.deepEqual([0, 1, 2, 4, 8, 15, 20, 255].map(vocColor), colors);
});
