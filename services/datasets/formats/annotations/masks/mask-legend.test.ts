import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/common/modalities/images/images.ts';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { InputLedger } from '../../accounting/input-ledger.ts';
import { maskValues } from '../testing/mask-values.ts';
import { findMaskLegend } from './mask-legend.ts';
import type { PngValues } from './png-values.ts';
import { vocColor } from './voc-colors.ts';

type Files = Readonly<Record<string, string>>;

/** Returns the class of each pixel, inferring the legend from this mask alone. */
async function classesOf(context: TestContext, files: Files, mask: PngValues) {
  const root = await temporaryFolder(context);
  await writeFiles(root, files);
  const options = {
    field: 'data',
    of: imageModality,
    wanted: 'masks',
    isAsBefore: false,
    ledger: new InputLedger(),
  } as const;
  const legend = await findMaskLegend({ ...options, root, files: Object.keys(files), pictures: [] }, [mask]);
  const { values, names } = legend.read(mask, 'a.png');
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
  ['white is unlabeled alongside numbers', {}, [255, 1, 0], [null, '1', 'background']],
  ['white is the second of two names', listOf(2), [0, 255], ['background', 'c1']],
  ['white is unlabeled alongside the second of two names', listOf(2), [1, 255], ['c1', null]],
  ['white is unlabeled with three names', listOf(3), [0, 255], ['background', null]],
  ['white is unlabeled with 255 names', listOf(255), [254, 255], ['c254', null]],
  ['white is the last of 256 names', listOf(256), [254, 255], ['c254', 'c255']],
  ['numbers may have gaps', { 'data.yaml': 'names: {1: cat, 3: dog}' }, [3, 1], ['dog', 'cat']],
  ['0 is the background of names from 1', { 'data.yaml': 'names: {1: cat, 2: dog}' }, [0, 2], ['background', 'dog']],
];

for (const [what, files, values, classes] of meanings) {
  test(`in a mask, ${what}`, async (context) => {
    assert.deepEqual(await classesOf(context, files, maskValues(values)), classes);
  });
}

test('a mask may have 255 values and no more', async (context) => {
  assert.equal((await classesOf(context, {}, maskValues(upTo(255)))).at(-1), '254');
  await assert.rejects(classesOf(context, {}, maskValues(upTo(256))), /a\.png: found the value 255 at 255, 0;/);
});

test('a non-gray color requires a color map, and is reported with its position', async (context) => {
  const more = { kind: 'colour', width: 2, whole: { width: 6, height: 10 } } as const;
  const mask = maskValues([0, 0xffffff, 0, 0x010201], more);
  for (const files of [{}, listOf(3)])
    await assert.rejects(classesOf(context, files, mask), {
      code: 'DataInvalid',
      message: /^a\.png: .*color 1,2,1 at 3, 5; .*labelmap\.txt/,
    });
});

test('class indices have the Pascal VOC colors', () => {
  const colors = [0x000000, 0x800000, 0x008000, 0x000080, 0x400000, 0xc08080, 0x004080, 0xe0e0c0];
  assert.deepEqual([0, 1, 2, 4, 8, 15, 20, 255].map(vocColor), colors);
});
