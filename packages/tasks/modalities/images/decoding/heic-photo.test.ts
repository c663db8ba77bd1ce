import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import sharp, { type Metadata } from 'sharp';
import { heicPhoto } from '../../../../../test/support/fixtures/heic-photo.ts';
import { temporaryFolder } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { decodeImage } from './decode-image.ts';
import { heicAsPng, isHeic } from './heic-photo.ts';

const shape = { height: 6, width: 6, resize: 'squash' } as const;

test('a tiled HEIC photo is decoded with all its tiles and with its rotation applied', async (context) => {
  const folder = await temporaryFolder(context);
  const pixelOf = async (quarters: number, row: number, column: number): Promise<string> => {
    const pixels = await decodeImage(await heicPhoto(folder, ['red', 'lime', 'blue'], quarters), shape);
    const at = (row * shape.width + column) * 3;
    return ['red', 'lime', 'blue'].filter((_, channel) => (pixels[at + channel] as number) > 200).join();
  };
  assert.deepEqual([await pixelOf(0, 3, 0), await pixelOf(0, 3, 5)], ['red', 'blue']);
  // Counterclockwise: the right side is now on top.
  assert.deepEqual([await pixelOf(1, 0, 3), await pixelOf(1, 5, 3)], ['blue', 'red']);
});

test('a truncated HEIC photo is reported as a bad sample', async (context) => {
  const photo = await heicPhoto(await temporaryFolder(context), ['red', 'lime']);
  await assert.rejects(decodeImage(photo.subarray(0, photo.length - 40), shape), (thrown: Error) => {
    assert.match(thrown.message, /HEIC photo: (?!.*several images).* JPEG$/);
    return thrown instanceof BadSample;
  });
});

test('a HEIC photo keeps its ICC color profile when converted to PNG', async () => {
  // The codec is irrelevant here, so a PNG replaces the photo.
  const plain = () => sharp({ create: { width: 4, height: 2, channels: 3, background: 'red' } });
  const photo = await plain().png().toBuffer();
  const header = await sharp(await plain().withIccProfile('p3').png().toBuffer()).metadata();
  assert.ok(header.icc);
  const png = Buffer.from(await heicAsPng(photo, header));
  assert.deepEqual((await sharp(png).metadata()).icc, header.icc);
  const kindAt = png.indexOf('iCCP');
  const end = kindAt + 4 + png.readUInt32BE(kindAt - 4);
  assert.equal(png.readUInt32BE(end), crc32(png.subarray(kindAt, end)));
  await assert.rejects(heicAsPng(Buffer.from('no photo'), header), /HEIC photo: Invalid data found/);
  for (const [changes, why] of [
    [{ pages: 2 }, /several images/],
    [{ hasAlpha: true }, /alpha/],
    [{ height: 3 }, /4 x 2 pixels.* 4 x 3/],
    [{ width: 5 }, /4 x 2 pixels.* 5 x 2/],
  ] as const) {
    await assert.rejects(heicAsPng(photo, { ...header, ...changes }), why);
  }
});

test('a HEIC photo with limited-range color is rejected', async () => {
  const frame = Buffer.from(`YUV4MPEG2 W4 H2 F1:1 C420 XCOLORRANGE=LIMITED\nFRAME\n${'x'.repeat(12)}`);
  await assert.rejects(heicAsPng(frame, { width: 4, height: 2 } as Metadata), /limited-range/);
});

test('an AVIF image is not treated as HEIC, although both use the HEIF container', () => {
  const headers = ['hevc', 'av1'].map((compression) => ({ format: 'heif', compression }) as Metadata);
  assert.deepEqual(headers.map(isHeic), [true, false]);
});
