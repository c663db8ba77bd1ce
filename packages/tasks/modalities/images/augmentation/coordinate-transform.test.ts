import assert from 'node:assert/strict';
import { it } from 'node:test';
import { transformPoint } from '@thaw/common/labels/affine.ts';
import { transformBoxes, transformMask } from '@thaw/common/labels/transform-annotations.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import sharp from 'sharp';
import { decodeImage } from '../decoding/decode-image.ts';
import { augmentedImage } from './augment.ts';
import type { Augmentation } from './augmentation.ts';
import { imageTransformer } from './coordinate-transform.ts';
import { operations, warpOf } from './rand-augment.ts';
import { type Step, sampleView } from './sample-view.ts';

const size = { width: 300, height: 200 };
/** A white block on gray, at the labeled position. */
const edges = [90, 60, 170, 120] as const;

async function image(): Promise<Buffer> {
  const pixels = Buffer.alloc(size.width * size.height * 3, 60);
  for (let y = edges[1]; y < edges[3]; y++)
    pixels.fill(250, (y * size.width + edges[0]) * 3, (y * size.width + edges[2]) * 3);
  return sharp(pixels, { raw: { ...size, channels: 3 } })
    .png()
    .toBuffer();
}

const whole: Augmentation = { kind: 'crop', area: [0.5, 1], aspect: [0.75, 1.3] };
const cases: readonly (readonly Augmentation[])[] = [
  [],
  [{ kind: 'flip', axis: 'horizontal' }],
  [{ kind: 'contrast', amount: 0.1 }, { kind: 'flip', axis: 'vertical' }, whole],
  [whole, { kind: 'rotate', degrees: 30 }, { kind: 'flip', axis: 'horizontal' }],
  [
    { kind: 'brightness', amount: 0.1 },
    { kind: 'randAugment', operations: 1, magnitude: 20 },
  ],
];

/** The operation of the last case, whose colors may hide the block. */
function movesOnly(view: number): boolean {
  const stream = keyedStream(1, 'augment', view, 'a');
  stream.uniform();
  return /shear|translate|rotate/.test(Object.keys(operations)[stream.below(Object.keys(operations).length)] ?? '');
}

/** How many pixels are white and in the mask, how many are either, and the first column that has a white one. */
function blockIn(row: Uint8Array, classes: ArrayLike<number>, width: number) {
  let [common, union, left] = [0, 0, Number.POSITIVE_INFINITY];
  for (let i = 0; i < row.length / 3; i++) {
    const isSeen = (row[3 * i] as number) > 150;
    if (isSeen && classes[i] === 1) common += 1;
    if (isSeen || classes[i] === 1) union += 1;
    if (isSeen) left = Math.min(left, i % width);
  }
  return { common, union, left };
}

it('boxes and masks are transformed consistently with the augmented pixels', async () => {
  const bytes = await image();
  let compared = 0;
  for (const resize of ['squash', 'crop', 'pad'] as const) {
    const geometry = { width: 160, height: 120, resize };
    for (const augment of cases) {
      for (let view = 0; view < 12; view++) {
        if (augment.at(-1)?.kind === 'randAugment' && !movesOnly(view)) continue;
        const stream = () => (augment.length === 0 ? null : keyedStream(1, 'augment', view, 'a'));
        const vary = stream();
        const row = vary
          ? await augmentedImage(bytes, { geometry, augment, stream: vary })
          : await decodeImage(bytes, geometry);
        const placement = imageTransformer(geometry, augment)(size, stream());
        const classes = new Uint8Array(size.width * size.height);
        for (let y = edges[1]; y < edges[3]; y++) classes.fill(1, y * size.width + edges[0], y * size.width + edges[2]);
        const mask = transformMask({ kind: 'mask', ...size, classes }, placement);
        const { common, union, left } = blockIn(row, mask.classes, geometry.width);
        const [box] = transformBoxes([{ label: 0, edges, isIgnored: false }], placement).boxes;
        assert.ok(common / union > 0.9, `${resize} ${JSON.stringify(augment)} view ${view}: ${common} of ${union}`);
        assert.ok(box && Math.abs(box.edges[0] - left) < 2.5, `${resize} ${view}: ${box?.edges} ${left}`);
        compared += 1;
      }
    }
  }
  assert.ok(compared > 140, `${compared} compared`);
});

const input = { width: 40, height: 30 };

it('image corners map to the expected model input coordinates in each resize mode', () => {
  const [wide, high] = [{ width: 200, height: 100 }, { width: 100, height: 200 }]; // biome-ignore format: a table
  for (const [fit, from, corners] of [
    [{ resize: 'squash' }, wide, [0, 0, 40, 30]],
    [{ resize: 'pad' }, wide, [0, 5, 40, 25]],
    [{ resize: 'pad', cropFraction: 0.7 }, high, [12.5, 0, 27.5, 30]],
    [{ resize: 'crop' }, wide, [-10, 0, 50, 30]],
    // The input is 0.7 of a 57 x 42 resize, which the image covers.
    [{ resize: 'crop', cropFraction: 0.7 }, wide, [-22, -6, 62, 36]],
    [{ resize: 'crop', cropFraction: 0.7 }, high, [-8.5, -42, 48.5, 72]],
  ] as const) {
    const { map, ...placed } = imageTransformer({ ...input, ...fit }, [whole])(from, null);
    assertNear([...transformPoint(map, 0, 0), ...transformPoint(map, from.width, from.height)], corners);
    assert.deepEqual(placed, input);
  }
});

/** Returns the source coordinates of an input position under one step. */
function sourceOf([x, y]: readonly [number, number], step: Step): readonly [number, number] {
  if (step.kind === 'mirror') return step.axis === 'horizontal' ? [input.width - x, y] : [x, input.height - y];
  const ofOperation = step.kind === 'operation' ? warpOf(step.drawn, { ...input, resize: 'squash' }) : null;
  const warp = step.kind === 'warp' ? step.warp : ofOperation;
  if (!warp) return [x, y];
  const [across, down] = transformPoint(warp, x - input.width / 2, y - input.height / 2);
  return [across + input.width / 2, down + input.height / 2];
}

it('a point in an augmented image maps back to its position in the original image', () => {
  const augment: readonly Augmentation[] = [
    whole,
    { kind: 'flip', axis: 'vertical' },
    { kind: 'rotate', degrees: 40 },
    { kind: 'contrast', amount: 0.1 },
    { kind: 'randAugment', operations: 3, magnitude: 20 },
    { kind: 'flip', axis: 'horizontal' },
  ];
  for (let view = 0; view < 20; view++) {
    const stream = () => keyedStream(1, 'augment', view, 'a');
    const { map } = imageTransformer({ ...input, resize: 'pad' }, augment)(size, stream());
    const { window, steps } = sampleView(augment, stream(), size);
    assert.ok(window);
    const [x, y] = steps.reduceRight(sourceOf, transformPoint(map, 70, 110));
    assertNear(
      [window.left + (x * window.width) / input.width, window.top + (y * window.height) / input.height],
      [70, 110],
    );
  }
});
