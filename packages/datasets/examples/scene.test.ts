import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { drawScene, type RgbaImage, visiblePixels } from './scene.ts';

const size = { width: 96, height: 72 };

/** A square of one color, with a transparent border of this many pixels. */
function square(side: number, color: readonly [number, number, number], border = 0): RgbaImage {
  const pixels = new Uint8Array(side * side * 4);
  for (let at = 0; at < side * side; at++) {
    const isInside = [at % side, Math.floor(at / side)].every((index) => index >= border && index < side - border);
    if (isInside) pixels.set([...color, 255], at * 4);
  }
  return { width: side, height: side, pixels };
}

const red = square(24, [255, 0, 0], 3);
const blue = square(24, [0, 0, 255], 3);
const parts = {
  objects: new Map([
    ['blue', [blue]],
    ['red', [red]],
  ]),
  photographs: [square(120, [0, 120, 0])],
  size,
};
const scenes = Array.from({ length: 60 }, (_, i) => drawScene(parts, keyedStream(1, 'example', 'test', i)));

test('the per-pixel object labels of a synthetic scene agree with the colors in its image', () => {
  for (const { image, labels, owners } of scenes) {
    let blurred = 0;
    for (const [at, owner] of owners.entries()) {
      const [r, g, b] = image.pixels.subarray(at * 4) as unknown as [number, number, number];
      const strongest = r > g && r > b ? 'red' : b > g ? 'blue' : undefined;
      if (strongest !== labels[owner]) blurred += 1;
    }
    assert.ok(blurred < 0.05 * owners.length, `${blurred} of ${owners.length} pixels`);
  }
});

test('objects in a synthetic scene keep a minimum visible area despite occlusion and image borders', () => {
  const areas = scenes.flatMap(({ labels, owners }) => visiblePixels(owners, labels.length));
  const smallest = (0.2 * size.height * (18 / 24)) ** 2;
  assert.ok(Math.min(...areas) > 0.4 * smallest, `${Math.min(...areas)} pixels`);
  assert.ok(areas.length > 2 * scenes.length && areas.length < 6 * scenes.length, `${areas.length} objects`);
  const touching = scenes.filter(({ owners }) => owners.subarray(0, size.width).some((owner) => owner >= 0));
  assert.ok(touching.length > 5 && touching.length < 50, `${touching.length} touch the upper edge`);
});

test('the same random seed generates the same synthetic scene', () => {
  assert.deepEqual(drawScene(parts, keyedStream(1, 'example', 'test', 3)), scenes[3]);
  assert.notDeepEqual(scenes[4], scenes[3]);
});

test('a synthetic scene records the affine transform with which an object was drawn', () => {
  const marked = square(24, [0, 0, 255]);
  for (let row = 0; row < 12; row++) marked.pixels.set(square(12, [255, 0, 0]).pixels.subarray(0, 48), 4 * 24 * row);
  for (let i = 0; i < 8; i++) {
    const stream = keyedStream(1, 'example', 'marked', i);
    const { image, sources } = drawScene(
      { ...parts, objects: new Map([['marked', [marked]]]), side: [0.5, 0.6] },
      stream,
    );
    const { xx, xy, yx, yy, left, top } = sources.at(-1)?.map ?? assert.fail('found no object');
    const redAt = (x: number, y: number) =>
      image.pixels[4 * (Math.floor(yx * x + yy * y + top) * size.width + Math.floor(xx * x + xy * y + left))];
    assert.deepEqual([redAt(9, 9), redAt(15, 9), redAt(9, 15)], [255, 0, 0], 'the upper left quarter alone is red');
  }
});
