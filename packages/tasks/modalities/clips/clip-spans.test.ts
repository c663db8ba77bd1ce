// Tests which time range each clip reader requests and how it uses the frames, with a fake decoder.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import sharp from 'sharp';
import { pixelPresets } from '../images/settings.ts';
import { clipDecoding } from './clip-decoding.ts';
import { clipModality } from './clips.ts';
import type { ClipRequest } from './seek.ts';

const bytes = Uint8Array.of(1);
const settings = {
  height: 1,
  width: 1,
  resize: 'squash',
  frames: 6,
  framesPerSecond: 2,
  ...pixelPresets.unit,
} as const;

/** Supplies gray frames with levels 40, 80, 120 and so on. Returns the requested start time and frame count. */
function decodedGrey(context: TestContext): readonly (readonly number[])[] {
  const asked: number[][] = [];
  context.mock.method(clipDecoding.shells, 'use', () => Promise.reject(new Error('decoded alone')));
  context.mock.method(clipDecoding.clips, 'submit', async ({ wanted, span: { first, frames } }: ClipRequest) => {
    asked.push([first, frames]);
    const grey = (_: unknown, i: number) => Buffer.alloc(wanted.height * wanted.width * 3, 40 * (i + 1));
    return { pixels: Buffer.concat(Array.from({ length: frames }, grey)), transfer: null };
  });
  return asked;
}

// A clip lasts three seconds.
for (const [what, sample, place, frames] of [
  ['the middle of its file', { fileSeconds: 10 }, [3.5, 6], '123456'],
  ['the middle of its time range', { timeRange: { start: 2, end: 9 }, fileSeconds: 20 }, [4, 6], '123456'],
  ['the offset of a test view', { timeRange: { start: 2, end: 9 }, framing: { moment: 0.25 } }, [3, 6], '123456'],
  ['a short time range, which is looped', { timeRange: { start: 2, end: 3.6 } }, [2, 4], '123412'],
  ['a half-length time range, which is played twice', { timeRange: { start: 2, end: 3.5 } }, [2, 3], '123123'],
] as const) {
  test(`a clip is sampled from ${what}`, async (context) => {
    const asked = decodedGrey(context);
    const row = await (await clipModality.open({ settings, augment: [] })).read({ bytes, ...sample }, null);
    const shown = row.filter((_, i) => i % 3 === 0).map((level) => level / 40);
    assert.deepEqual([asked, shown.join('')], [[place], frames]);
  });
}

test('a clip is retried individually if batch decoding returns too few frames', async (context) => {
  decodedGrey(context);
  const reader = await clipModality.open({ settings, augment: [] });
  await assert.rejects(reader.read({ bytes, timeRange: { start: 2, end: 3 } }, null), { message: 'decoded alone' });
});

test("a clip's thumbnail is a 2 x 2 grid of frames from its time range", async (context) => {
  const asked = decodedGrey(context);
  const timeRange = { start: 2, end: 8 };
  const { jpeg, width } = await clipModality.thumbnail(bytes, timeRange);
  await (await clipModality.openFingerprints()).of(bytes, timeRange);
  // The thumbnail covers the range, and the fingerprint three quarters of a second.
  assertNear(asked.flat(), [2, 4, 5 - 3 / 8, 6]);
  const pixels = await sharp(jpeg).greyscale().raw().toBuffer();
  const corners = [0, width - 1, pixels.length - width, pixels.length - 1].map((at) => pixels[at]);
  assertNear(corners, [40, 80, 120, 160], 0.1);
});
