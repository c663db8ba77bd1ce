import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { frameNumber, smallVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { clipModality } from './clips/clips.ts';
import { imageModality } from './images/images.ts';
import { pixelPresets } from './images/settings.ts';
import { framingsOf, meanOutputs, testViewsSchema, testViewsText, viewCount } from './test-views.ts';

const side = 16;
const ofImages = { height: side, width: side, resize: 'crop', ...pixelPresets.unit } as const;
const ofClips = { ...ofImages, frames: 2, framesPerSecond: 5 };

test('test-time augmentation combines evenly spaced video clips with evenly spaced crops', () => {
  assert.deepEqual(framingsOf(), [undefined]);
  assert.deepEqual(framingsOf({ clips: 1, crops: 3 }), [{ crop: 0 }, undefined, { crop: 1 }]);
  assert.deepEqual(
    framingsOf({ clips: 5, crops: 1 }).map((framing) => framing?.moment),
    [0, 0.25, undefined, 0.75, 1],
  );
  assert.deepEqual(framingsOf({ clips: 2, crops: 2 }), [
    { moment: 0, crop: 0 },
    { moment: 0, crop: 1 },
    { moment: 1, crop: 0 },
    { moment: 1, crop: 1 },
  ]);
});

test('test-time augmentation averages the predictions of all views', () => {
  assert.deepEqual(meanOutputs([Float32Array.of(1, 0), Float32Array.of(0.5, 0.5)]), Float32Array.of(0.75, 0.25));
  const texts = [testViewsText({ clips: 5, crops: 3 }), testViewsText({ clips: 1, crops: 3 })];
  assert.deepEqual(texts, ['15 views (5 clips x 3 crops)', '3 crops']);
});

test('test-time augmentation is off by default, and allows up to 32 clips and 3 crops', () => {
  assert.deepEqual([viewCount(), viewCount({ clips: 2, crops: 3 })], [1, 6]);
  assert.deepEqual(testViewsSchema.parse({}), { clips: 1, crops: 1 });
  const isTaken = (views: object): boolean => testViewsSchema.safeParse(views).success;
  assert.ok(isTaken({ clips: 32, crops: 3 }));
  assert.deepEqual([{ clips: 0 }, { clips: 33 }, { clips: 1.5 }, { crops: 0 }, { crops: 4 }].filter(isTaken), []);
});

test('two test-time clips are taken from the start and the end of the video', () => {
  assert.deepEqual(framingsOf({ clips: 2, crops: 1 }), [{ moment: 0 }, { moment: 1 }]);
  assert.equal(testViewsText({ clips: 2, crops: 1 }), '2 clips');
});

test('test-time clips are spread evenly over the whole video or a given time range', async (context) => {
  const bytes = await smallVideo(await temporaryFolder(context), { name: 'a.mp4' });
  const reader = await clipModality.open({ settings: ofClips, augment: [] });
  const firstFrames = (timeRange?: { readonly start: number; readonly end: number }) =>
    Promise.all(
      framingsOf({ clips: 3, crops: 1 }).map(async (framing) =>
        frameNumber((await reader.read({ bytes, timeRange, framing }, null)).subarray(0, side * side * 3)),
      ),
    );
  // The video has 50 frames and a clip lasts for 10; of each five frames the third is taken.
  assert.deepEqual(await firstFrames(), [2, 22, 42]);
  assert.deepEqual(await firstFrames({ start: 0.4, end: 1.6 }), [12, 22, 32]);
  assert.deepEqual(await firstFrames({ start: 0, end: 3.6 }), [2, 42, 42], 'the middle, where the list says too much');
});

/** Returns the strongest channel at the center of the first frame, and at 1/4 and 3/4 of its diagonal. */
function coloursOf(row: Uint8Array): string {
  const colourAt = (place: number): string => {
    const pixel = [...row.subarray(3 * place * (side + 1)).subarray(0, 3)];
    return 'rgb'[pixel.indexOf(Math.max(...pixel))] as string;
  };
  return [side / 4, side / 2, (3 * side) / 4].map(colourAt).join('');
}

const threeCrops = framingsOf({ clips: 1, crops: 3 });
const thirds = ['rrr', 'ggg', 'bbb'];
const stripes = ['red', 'lime', 'blue'].map((colour, i) => `drawbox=x=${32 * i}:w=32:color=${colour}:t=fill`).join();

for (const [shape, turn] of [
  ['a wide', 'null'],
  ['an upright', 'transpose=cclock_flip'],
]) {
  test(`test-time crops of ${shape} video are spread along its longer side`, async (context) => {
    const video = { name: 'a.mp4', size: '96x32', filter: `${stripes},${turn}` };
    const bytes = await smallVideo(await temporaryFolder(context), video);
    for (const cropFraction of [1, 0.8]) {
      const reader = await clipModality.open({ settings: { ...ofClips, cropFraction }, augment: [] });
      const rows = await Promise.all(threeCrops.map((framing) => reader.read({ bytes, framing }, null)));
      assert.deepEqual(rows.map(coloursOf), thirds);
    }
  });
}

test('test-time crops of an image follow its longer side after EXIF rotation', async () => {
  const pixels = Uint8Array.from({ length: 96 * 32 * 3 }, (_, i) => (Math.floor(i / 96) % 3 === i % 3 ? 255 : 0));
  const wide = () => sharp(pixels, { raw: { width: 96, height: 32, channels: 3 } });
  for (const image of [wide(), wide().rotate(90), wide().withMetadata({ orientation: 6 })]) {
    const bytes = await image.jpeg().toBuffer();
    for (const cropFraction of [1, 0.8]) {
      const reader = await imageModality.open({ settings: { ...ofImages, cropFraction }, augment: [] });
      const rows = await Promise.all(threeCrops.map((framing) => reader.read({ bytes, framing }, null)));
      assert.deepEqual(rows.map(coloursOf), thirds);
    }
  }
});
