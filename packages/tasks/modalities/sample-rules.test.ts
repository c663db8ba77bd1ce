import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import sharp from 'sharp';
import { resizeFilters } from './clips/frame-size.ts';
import { firstErrorOf, headerOf, loggedTimestamps, videoStreamsOf } from './ffmpeg/ffmpeg-cli.ts';
import { rotation, warped } from './images/augmentation/warp.ts';
import { tiffTag } from './images/decoding/open-image.ts';
import { colorOf } from './images/draw-annotations.ts';
import { imageFingerprints } from './images/fingerprint.ts';
import { imageProblems } from './images/input-problems.ts';
import { imageThumbnail } from './images/thumbnail.ts';
import { withoutResampling } from './resampling.ts';
import { spotCheckWarnings } from './spot-check.ts';
import { textModality } from './texts/texts.ts';

test('the ffmpeg log parser extracts the video streams, the duration and the first error', () => {
  const said = [
    '[mov,mp4 @ 0x5f] [warning] odd',
    '[info] Input #0, mov, from "fd:":',
    '[info]   Duration: 01:02:03.50, start: 0.000000',
    '[info]   Stream #0:0: Video: h264, yuv420p',
    '[info]   Stream #0:1: Video: mjpeg (attached pic)',
    '[info]   Stream #0:2: Audio: aac',
    '[info] Stream mapping:',
    '[info]   Stream #0:0: Video: rawvideo',
  ].join('\n');
  assert.equal(videoStreamsOf(said).length, 1);
  assert.equal(headerOf(said).seconds, 3723.5);
  assert.equal(headerOf(said.replace('01:02:03.50', 'N/A')).seconds, null);
  const failed = '[info] x\n[mov @ 0x5f] [error] moov atom not found\n[error] second';
  assert.equal(firstErrorOf(failed), 'moov atom not found');
  assert.throws(() => headerOf(failed), /moov atom not found/);
  assert.throws(() => headerOf('[info] nothing'), /no video stream/);
});

test('when ffmpeg decodes several videos at once, each logged timestamp is assigned to the right video', () => {
  const said = ['1.5', '10000000.25', '-0.04', '20000003'].map((time) => `[Eval @ 0x5f] [info] ${time}`).join('\n');
  assert.deepEqual(
    [0, 1, 2, 3].map((video) => loggedTimestamps(said, video)),
    [[1.5, -0.04], [0.25], [3], []],
  );
});

test('the ffmpeg filters for video frames implement the image resize modes squash, pad and crop', () => {
  const size = { width: 8, height: 6 };
  const flags = 'flags=bicubic+accurate_rnd+bitexact';
  assert.deepEqual(resizeFilters({ ...size, resize: 'squash' }), [`scale=8:6:${flags}`]);
  const padded = `scale='min(8,round(6*dar))':'min(6,round(8/dar))':${flags}`;
  assert.deepEqual(resizeFilters({ ...size, resize: 'pad' }), [padded, 'pad=8:6:(ow-iw)/2:(oh-ih)/2']);
  const cropped = `scale='max(16,round(12*dar))':'max(12,round(16/dar))':${flags}`;
  assert.deepEqual(resizeFilters({ ...size, resize: 'crop', cropFraction: 0.5 }), [cropped, 'crop=8:6']);
});

test("TIFF tag values are read in the file's byte order", () => {
  const file = (isLittle: boolean): Uint8Array => {
    const bytes = new Uint8Array(8 + 2 + 2 * 12);
    const view = new DataView(bytes.buffer);
    bytes.fill(isLittle ? 0x49 : 0x4d, 0, 2);
    view.setUint16(2, 42, isLittle);
    view.setUint32(4, 8, isLittle);
    view.setUint16(8, 2, isLittle);
    for (const [i, [tag, type]] of [
      [274, 3],
      [339, 4],
    ].entries()) {
      view.setUint16(10 + 12 * i, tag as number, isLittle);
      view.setUint16(12 + 12 * i, type as number, isLittle);
      if (type === 3) view.setUint16(18 + 12 * i, 6, isLittle);
      else view.setUint32(18 + 12 * i, 70_000, isLittle);
    }
    return bytes;
  };
  for (const isLittle of [true, false]) {
    assert.deepEqual(
      [274, 339, 1].map((tag) => tiffTag(file(isLittle), tag)),
      [6, 70_000, undefined],
    );
  }
  assert.equal(tiffTag(Uint8Array.of(0x49, 0x49), 274), undefined);
});

test('the error for conflicting image options, such as preset and mean, names the offending field', () => {
  const found = (said: object) =>
    imageProblems({ source: 'builtin:inceptionV3', input: {}, augment: [], ...said } as Parameters<
      typeof imageProblems
    >[0]).map(({ path, message }) => `${path.slice(2).join('.')}: ${message}`);
  const crop = { crop: { area: [0.5, 0.2], aspect: [1, 1] } };
  assert.match(
    found({ augment: [crop, { crop: {} }] }).join('\n'),
    /^augment\.1: .*second crop.*\naugment\.0\.crop\.area: .*0\.5 .* 0\.2.*$/,
  );
  assert.match(found({ input: { preset: 'tf', mean: [0, 0, 0] } })[0] ?? '', /^input.preset: .*range, mean/);
  assert.match(found({ input: { range: [1, 1] } })[0] ?? '', /^input.range: found 1 to 1/);
  assert.deepEqual(found({ input: { range: [-1, 1] } }), []);
  for (const side of ['height', 'width']) {
    assert.match(found({ input: { size: 100, [side]: 100 } })[0] ?? '', /size .*height or width/);
    assert.match(
      found({ input: { height: 75, width: 75, [side]: 74 } }).join(),
      new RegExp(`^input.${side}: found 74; expected at least 75,`),
    );
  }
  for (const beside of [{ range: [0, 1] }, { std: [1, 1, 1] }, { channels: 'bgr' }]) {
    assert.match(found({ input: { preset: 'tf', ...beside } }).join(), /^input.preset: .*range, mean/);
  }
  assert.deepEqual(found({ augment: [{ crop: { aspect: [2, 1] } }] }), [
    'augment.0.crop.aspect: found 2 before 1; expected the smaller first',
  ]);
  assert.match(found({ input: { height: 100 } })[0] ?? '', /only one of height and width/);
  assert.deepEqual(
    [74, 75].map((size) => found({ input: { size } }).length),
    [1, 0],
  );
});

test('image warping rotates clockwise for a positive angle, and fills uncovered pixels with black', () => {
  const pixels = Uint8Array.from([1, 2, 3, 4].flatMap((grey) => [grey, grey, grey]));
  const size = { width: 2, height: 2 } as Parameters<typeof warped>[1];
  const greys = (warp: Parameters<typeof warped>[2]) => [...warped(pixels, size, warp)].filter((_, i) => i % 3 === 0);
  assert.deepEqual(greys(identityAffine), [1, 2, 3, 4]);
  assert.deepEqual(greys({ ...identityAffine, left: 1 }), [2, 0, 4, 0]);
  assert.deepEqual(greys({ ...identityAffine, left: -1 }), [0, 1, 0, 3]);
  assert.deepEqual(greys({ ...identityAffine, top: -0.5 }), [1, 1, 2, 3]);
  assert.deepEqual(greys(rotation(90)), [3, 1, 4, 2]);
});

async function striped(width: number, height: number, brighter = 0): Promise<Buffer> {
  const levels = Array.from({ length: width * height }, (_, i) => 40 + brighter + ((i % width) * 120) / width);
  const data = Buffer.from(levels.flatMap((level, i) => [level, i % 7 < 3 ? 20 : 90, level / 2]));
  return sharp(data, { raw: { width, height, channels: 3 } })
    .png()
    .toBuffer();
}

test('a brightened copy of an image is a near-duplicate, but a mirrored copy is not', async () => {
  const [one, copy] = await Promise.all(
    [striped(72, 64), striped(72, 64, 20)].map(async (of) => imageFingerprints.of(await of)),
  );
  const mirrored = await imageFingerprints.of(
    await sharp(await striped(72, 64))
      .flop()
      .toBuffer(),
  );
  assert.ok(one && copy && mirrored);
  assert.ok((imageFingerprints.likeness(one, copy) ?? 0) > 0.99);
  assert.equal(imageFingerprints.likeness(one, mirrored), null);
  const plain = await sharp({ create: { width: 20, height: 20, channels: 3, background: '#808080' } })
    .png()
    .toBuffer();
  assert.equal(await imageFingerprints.of(plain), null);
});

test('a thumbnail has a longer side of 192 pixels, and is never larger than its image', async () => {
  const [large, small] = await Promise.all([
    imageThumbnail(await striped(400, 200)),
    imageThumbnail(await striped(30, 40)),
  ]);
  assert.deepEqual([large.width, large.height, small.width, small.height], [192, 96, 30, 40]);
});

test('the first 20 classes have distinct colors', () => {
  assert.match(colorOf(1), /^#[0-9a-f]{6}$/);
  assert.equal(new Set(Array.from({ length: 20 }, (_, label) => colorOf(label))).size, 20);
});

test('saved image settings may contain interpolation and antialias fields, which are dropped on load', () => {
  assert.deepEqual(withoutResampling({ width: 3, interpolation: 'bicubic', antialias: true }), { width: 3 });
  assert.equal(withoutResampling(null), null);
  assert.equal(withoutResampling('width'), 'width');
});

test('the data check warns about unreadable images, and about a dataset whose images are all one color', async () => {
  const warn = (...levels: readonly (readonly number[] | string)[]) =>
    spotCheckWarnings(
      { set: 'train', noun: 'image' },
      levels.map((_, i) => ({ id: `${i}.png`, read: async () => Buffer.from([i]) })) as never,
      async ([i = 0]) => {
        const found = levels[i];
        if (typeof found === 'string') throw new Error(found);
        return Uint8Array.from(found ?? []);
      },
    );
  assert.deepEqual(await warn([0, 200], [5, 5]), []);
  assert.deepEqual(await warn([9, 9]), []);
  assert.match((await warn([0, 3], [2, 2]))[0] ?? '', /^all 2 train images .*black/);
  assert.deepEqual(await warn([0, 2], [4, 2]), []);
  assert.match((await warn([255, 252], [253, 254]))[0] ?? '', /are white/);
  assert.match((await warn([100], [101]))[0] ?? '', /same gray/);
  for (const [level, colour] of [
    [7, /are black/],
    [8, /same gray/],
    [247, /same gray/],
    [248, /are white/],
  ] as const) {
    assert.match((await warn([level], [level]))[0] ?? '', colour);
  }
  assert.match((await warn('\n cut off\n'))[0] ?? '', /: 0\.png: cut off$/);
  assert.match((await warn([0, 200], 'cut off\nat 5', 'x')).join('\n'), /^2 of 3 train images .*: 1\.png: cut off$/);
});

test('the model card shows how to call the tokenizer for a single text, a text pair and a question', () => {
  const { resizing } = textModality;
  assert.match(resizing({ tokens: 16 }), /^Text .*`AutoTokenizer`\..* 16\.$/);
  assert.match(resizing({ tokens: 16, hasPairs: true }), /text pair .*`tokenizer\(text, text_pair\)`/);
  const asked = resizing({ tokens: 16, questions: { mayLack: false } });
  assert.match(asked, /question .*`tokenizer\(question, context\)`/);
});
