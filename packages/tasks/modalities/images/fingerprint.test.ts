import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { type Fingerprint, imageFingerprints } from './fingerprint.ts';

/** The fingerprint of a gray image that has the size of fingerprints, so that it is not scaled. */
async function printOf(levelAt: (x: number, y: number) => number): Promise<Fingerprint | null> {
  const levels = Uint8Array.from({ length: 18 * 16 }, (_, i) => levelAt(i % 18, Math.floor(i / 18)));
  const image = sharp(levels, { raw: { width: 18, height: 16, channels: 1 } });
  return imageFingerprints.of(await image.png().toBuffer());
}

test('the perceptual hash sets a bit for each grid cell that is darker than its right neighbor', async () => {
  const print = await printOf((x, y) => (y < 2 ? 10 * x : y >= 8 && y < 10 && x >= 2 ? 200 : 0));
  assert.deepEqual(print?.hash, [0b1111_1111, 0b1]);
  // A cell is two pixels wide, so every other stripe is darker.
  assert.deepEqual((await printOf((x) => (x % 4 < 2 ? 0 : 200)))?.hash, [0x5555_5555, 0x5555_5555]);
});

test('an almost uniform image gets no near-duplicate fingerprint', async () => {
  assert.equal(await printOf((x) => (x < 9 ? 100 : 103)), null);
  assert.notEqual(await printOf((x) => (x < 9 ? 100 : 105)), null);
});

test('near-duplicate images differ in at most six hash bits and have a color correlation of 0.99 or more', () => {
  const one: Fingerprint = { hash: [0, 0], colours: Float32Array.of(1, 0) };
  for (const [hash, correlation, isAlike] of [
    [[0x8001_0100 | 0, 0b111], 1, true],
    [[0x8001_0100 | 0, 0b1111], 1, false],
    [[0, 0], 0.991, true],
    [[0, 0], 0.989, false],
  ] as const) {
    const other = { hash, colours: Float32Array.of(correlation, Math.sqrt(1 - correlation ** 2)) };
    assert.equal(imageFingerprints.likeness(one, other), isAlike ? Math.fround(correlation) : null);
  }
});
