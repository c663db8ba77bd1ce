import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { applyOperation, magnitudeMax, operations, sampleOperations, warpOf } from './rand-augment.ts';
import { rotation } from './warp.ts';

const side = 8;
const geometry = { height: side, width: side, resize: 'squash' } as const;
const noise = Uint8Array.from({ length: side * side * 3 }, () => 0);
{
  const stream = keyedStream(1, 'probe', 'noise');
  for (const i of noise.keys()) noise[i] = 40 + stream.below(160);
}
const drawn = (strength: number, sign = 1) => ({ geometry, strength, sign });
const apply = (name: string, strength: number, { sign = 1, pixels = noise } = {}): number[] => [
  ...(operations[name]?.(pixels, drawn(strength, sign)) ?? assert.fail(name)),
];
const byte = (value: number): number => Math.min(255, Math.max(0, Math.round(value)));
const at = (pixels: ArrayLike<number>, x: number, y: number, c: number): number =>
  pixels[(y * side + x) * 3 + c] as number;

test('RandAugment operations other than autocontrast and equalize change nothing at magnitude 0', () => {
  for (const name of Object.keys(operations)) {
    if (name === 'autoContrast' || name === 'equalize') continue;
    // No pixel reaches the solarization threshold at magnitude 0.
    assert.deepEqual(apply(name, 0), [...noise], name);
  }
});

test('every operation except identity and equalize changes an image at full magnitude', () => {
  for (const name of Object.keys(operations)) {
    // Equalizing so few pixels changes nothing.
    if (name !== 'identity' && name !== 'equalize') assert.notDeepEqual(apply(name, 1), [...noise], name);
  }
});

test('translation moves by whole pixels and fills with black', () => {
  const shift = Math.trunc((150 / 331) * side);
  const found = apply('translateX', 1);
  for (let x = 0; x < side; x++) {
    assert.equal(at(found, x, 2, 1), x + shift < side ? at(noise, x + shift, 2, 1) : 0);
  }
  const up = apply('translateY', 1, { sign: -1 });
  for (let y = 0; y < side; y++) assert.equal(at(up, 3, y, 0), y - shift >= 0 ? at(noise, 3, y - shift, 0) : 0);
});

test('shear shifts each row in proportion to its distance from the center', () => {
  const found = apply('shearX', 1);
  const y = 7;
  const from = 3 + 0.3 * (y - 3.5);
  const [left, part] = [Math.floor(from), from - Math.floor(from)];
  const expected = Math.round(at(noise, left, y, 0) * (1 - part) + at(noise, left + 1, y, 0) * part);
  assert.equal(at(found, 3, y, 0), expected);
});

test('RandAugment brightness, color, contrast and sharpness follow their blending formulas', () => {
  const [red, green, blue] = [at(noise, 4, 4, 0), at(noise, 4, 4, 1), at(noise, 4, 4, 2)];
  const grey = 0.299 * red + 0.587 * green + 0.114 * blue;
  assert.equal(at(apply('brightness', 1, { sign: -1 }), 4, 4, 0), byte(red * 0.1));
  assert.equal(at(apply('color', 1, { sign: -1 }), 4, 4, 0), byte(grey + 0.1 * (red - grey)));
  const contrast = apply('contrast', 1, { sign: -1 });
  assert.ok(Math.max(...contrast) - Math.min(...contrast) <= 17, 'nearly one grey');
  let sum = 4 * red;
  for (const y of [3, 4, 5]) for (const x of [3, 4, 5]) sum += at(noise, x, y, 0);
  const smooth = Math.round(sum / 13);
  assert.equal(at(apply('sharpness', 1), 4, 4, 0), byte(smooth + 1.9 * (red - smooth)));
  assert.equal(at(apply('sharpness', 1), 0, 4, 0), at(noise, 0, 4, 0), 'the border stays');
});

test('posterize keeps the top four bits at full magnitude, and solarize inverts bright values', () => {
  assert.deepEqual(
    apply('posterize', 1),
    [...noise].map((value) => value & 0xf0),
  );
  assert.deepEqual(
    apply('posterize', 0.5),
    [...noise].map((value) => value & 0xfc),
  );
  assert.deepEqual(
    apply('solarize', 0.5),
    [...noise].map((value) => (value >= 127.5 ? 255 - value : value)),
  );
});

test('autocontrast stretches each channel to the full range, and equalize flattens the histogram', () => {
  const stretched = apply('autoContrast', 0);
  for (const channel of [0, 1, 2]) {
    const values = stretched.filter((_, i) => i % 3 === channel);
    assert.deepEqual([Math.min(...values), Math.max(...values)], [0, 255]);
  }
  const stream = keyedStream(1, 'probe', 'large');
  const large = Uint8Array.from({ length: 64 * 64 * 3 }, () => 40 + Math.min(stream.below(160), stream.below(160)));
  const even = apply('equalize', 0, { pixels: large });
  const darker = even.filter((value) => value < 128).length / even.length;
  assert.ok(darker > 0.45 && darker < 0.55, `${darker} is darker than the middle`);
  assert.ok(Math.min(...even) === 0 && Math.max(...even) > 245);
  const flat = new Uint8Array(side * side * 3).fill(77);
  assert.deepEqual(apply('autoContrast', 0, { pixels: flat }), [...flat]);
  assert.deepEqual(apply('equalize', 0, { pixels: flat }), [...flat]);
});

test('RandAugment picks operations deterministically from the seed, and can pick every operation', () => {
  const sampled = (count: number, id: number) =>
    sampleOperations({ operations: count, magnitude: magnitudeMax }, keyedStream(1, 'augment', 0, id));
  assert.deepEqual(sampled(2, 3), sampled(2, 3));
  const drawn = Array.from({ length: 600 }, (_, id) => sampled(1, id)).flat();
  const seen = new Set(drawn.map((one) => applyOperation(noise, one, geometry).join()));
  // Nine operations have two directions: four that change tones, and five that move pixels. Equalizing so few pixels
  // changes nothing, so that its image is the one of the identity.
  assert.equal(seen.size, Object.keys(operations).length + 9 - 1);
});

test('RandAugment moves annotations for geometric operations such as rotation, but not for color operations', () => {
  const wide = { ...geometry, width: 331, height: 662 };
  const warp = (name: string) => warpOf({ name, strength: 0.51, sign: -1 }, wide);
  assert.deepEqual(warp('translateX'), { ...identityAffine, left: -76 });
  assert.deepEqual(warp('shearY'), { ...identityAffine, yx: -0.3 * 0.51 });
  assert.equal(warp('solarize'), null);
  assert.deepEqual(warp('translateY'), { ...identityAffine, top: -153 });
  assert.deepEqual(warp('shearX'), { ...identityAffine, xy: -0.3 * 0.51 });
  assert.deepEqual(warp('rotate'), rotation(-30 * 0.51));
});

test('the order of RandAugment operations is fixed, so that existing jobs stay reproducible', () => {
  const moving = ['shearX', 'shearY', 'translateX', 'translateY', 'rotate'];
  const toning = ['brightness', 'color', 'contrast', 'sharpness', 'posterize', 'solarize', 'autoContrast', 'equalize'];
  assert.deepEqual(Object.keys(operations), ['identity', ...moving, ...toning]);
});

test('brightness, posterize, solarize and autocontrast give the expected pixel values at a given magnitude', () => {
  const pixels = Uint8Array.of(20, 100, 255, 60, 103, 7, 220, 105, 7);
  for (const [name, strength, expected] of [
    ['brightness', 0.5, [29, 145, 255, 87, 149, 10, 255, 152, 10]],
    // 1.6 bits round to two dropped bits.
    ['posterize', 0.4, [20, 100, 252, 60, 100, 4, 220, 104, 4]],
    // A pixel equal to the threshold is also inverted.
    ['solarize', 0, [20, 100, 0, 60, 103, 7, 220, 105, 7]],
    ['autoContrast', 0, [0, 0, 255, 51, 153, 0, 255, 255, 0]],
  ] as const) {
    assert.deepEqual(apply(name, strength, { pixels }), expected, name);
  }
});

test('histogram equalization rounds pixel values as Pillow does', () => {
  // Without the brightest level there are 3 x 255 pixels, so that a step has three.
  const levels = [10, 20, ...Array<number>(763).fill(30), 40, 40];
  const even = apply('equalize', 0, { pixels: Uint8Array.from(levels.flatMap((level) => [level, level, level])) });
  assert.deepEqual([even[0], even[3], even[6], even.at(-1)], [0, 0, 1, 255]);
});

test('histogram equalization maps an image with three gray levels to 0, 128 and 255', () => {
  const pixels = Uint8Array.from({ length: 3 * 1110 }, (_, i) => 10 * Math.min(3, 1 + Math.floor(i / (3 * 255))));
  assert.deepEqual([...new Set(apply('equalize', 0, { pixels }))], [0, 128, 255]);
});

test("contrast scales around the image's mean gray", () => {
  // The two grays are 29.9 and 117.4, and a tenth of the distance from their mean is left.
  const pixels = Uint8Array.of(100, 0, 0, 0, 200, 0);
  assert.deepEqual(apply('contrast', 1, { sign: -1, pixels }), [76, 66, 66, 66, 86, 66]);
});
