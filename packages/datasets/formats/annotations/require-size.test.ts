import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { LabelMistakes } from './label-mistakes.ts';
import type { Edges } from './listed-image.ts';
import { labeledSize, requireSameAspect } from './require-size.ts';
import { boxLines, loadImages, maskLines, photograph } from './testing/load-images.ts';

/** Stored rotated: upright, it is 40 wide and 80 high. */
const turned = await photograph({ width: 80, height: 40 }, 6);

function listOf(width: number, height: number, bbox: readonly number[], more: object = {}): string {
  return JSON.stringify({
    images: [{ id: 1, file_name: 'a.jpg', width, height }],
    categories: [{ id: 1, name: 'cat' }],
    annotations: [{ image_id: 1, category_id: 1, bbox, ...more }],
  });
}

const cases: readonly (readonly [what: string, list: string, found: string | RegExp, warned?: RegExp])[] = [
  ['upright, with the upright size listed', listOf(40, 80, [10, 50, 20, 20]), 'a.jpg cat 10 50 30 70'],
  ['upright, with width and height swapped', listOf(80, 40, [10, 50, 20, 20]), 'a.jpg cat 10 50 30 70'],
  ['in the stored orientation', listOf(80, 40, [50, 10, 20, 20]), /result\.json: a\.jpg is 40 x 80 .* 80 x 40, .*EXIF/],
  [
    'before the image was downscaled',
    listOf(80, 160, [20, 100, 40, 40]),
    'a.jpg cat 10 50 30 70',
    /1 image .*are rescaled.*\(in a\.jpg\)/,
  ],
  [
    'with a placeholder size',
    listOf(500, 500, [10, 50, 20, 20]),
    'a.jpg cat 10 50 30 70',
    /1 image .*are not rescaled/,
  ],
  ['for a different image', listOf(500, 500, [100, 50, 20, 20]), /is 40 x 80 .* 500 x 500.*same image/],
];

for (const [what, list, expected, warned] of cases) {
  test(`boxes on an EXIF-rotated image are checked against the image's size (annotated ${what})`, async (context) => {
    const root = await folderWith(context, { 'result.json': list, 'a.jpg': turned });
    if (typeof expected !== 'string') {
      await assert.rejects(loadImages(root), { code: 'DataInvalid', message: expected });
      return;
    }
    const found = await loadImages(root);
    assert.deepEqual(boxLines(found), [expected]);
    assert.match(found.warnings.join(), warned ?? /^$/);
  });
}

test('a COCO RLE mask with a lower resolution than its image is upscaled to the image size', async (context) => {
  const root = await temporaryFolder(context);
  const runs = { segmentation: { size: [2, 1], counts: [1, 1] } };
  await writeFiles(root, {
    'result.json': listOf(2, 4, [0, 0, 0, 0], runs),
    'a.jpg': await photograph({ width: 2, height: 4 }),
  });
  assert.deepEqual(maskLines(await loadImages(root, 'masks')), ['bb', 'bb', 'cc', 'cc']);
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 0 2 2 4']);
});

const [named, size] = [
  { id: 'a.jpg', location: 'list' },
  { width: 100, height: 200 },
];

/** Returns the size that the boxes refer to, and the counts of rescaled and ignored sizes. */
function meantIn(width: number, height: number, ...boxes: readonly Edges[]): number[] {
  const mistakes = new LabelMistakes();
  const objects = boxes.map((edges) => ({ name: 'cat', edges }));
  const meant = labeledSize(named, size, { listed: { kind: 'objects', objects, size: { width, height } }, mistakes });
  return [meant.width, meant.height, mistakes.countOf('scaled'), mistakes.countOf('otherSize')];
}

test('boxes are rescaled only if the annotated and actual image aspect ratios differ by at most 1%', () => {
  const [small, large] = [
    [0, 0, 9, 9],
    [0, 0, 300, 9],
  ] as const;
  assert.deepEqual(meantIn(100, 201, small), [100, 201, 1, 0]);
  assert.deepEqual(meantIn(100, 203, small), [100, 200, 0, 1]);
  assert.deepEqual(meantIn(102, 200, small), [100, 200, 0, 1]);
  assert.deepEqual(meantIn(200, 400, small, large), [100, 200, 0, 1]);
  assert.throws(() => meantIn(500, 400, small, large), /a\.jpg is 100 x 200 .* 500 x 400, /);
});

test("a mask's aspect ratio may differ from its image's by 3%", () => {
  const mask = { kind: 'mask', width: 1, height: 1, values: Uint8Array.of(0), names: [] } as const;
  const check = (width: number) => () => requireSameAspect(named, size, { ...mask, size: { width, height: 400 } });
  assert.doesNotThrow(check(205));
  assert.throws(check(207), {
    message: /^list: a\.jpg is 100 x 200 .*mask is 207 x 400; .*same image/,
  });
});
