import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { ffmpeg, smallVideo, writeVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { type CenterCrop, centerCropOf, cropWarnings } from './crop-warnings.ts';

const usual: CenterCrop = { aspectRatio: 1, cropFraction: 0.875, testCrops: 1, hasRandomCrops: false };

function image(width: number, height: number, orientation = 1) {
  const pixels = sharp({ create: { width, height, channels: 3, background: 'red' } });
  return { id: 'a.jpg', read: () => pixels.withMetadata({ orientation }).jpeg().toBuffer() };
}

const wide = image(16, 9);
const corrupt = { id: 'b.jpg', read: async () => Buffer.from('text') };
const missing = { id: 'c.jpg', read: () => Promise.reject(new Error('missing')) };

for (const [name, samples, changes, percent] of [
  ['square images', [image(8, 8)], {}, null],
  ['4:3 photos', [image(12, 9)], {}, null],
  ['3:2 photos', [image(12, 8)], {}, null],
  ['16:9 images', [wide], {}, 43],
  ['16:9 images without a margin', [wide], { cropFraction: 1 }, 56],
  ['a mix of 16:9, 9:16 and square images', [wide, image(8, 8), image(9, 16)], {}, 43],
  ['a wide margin', [image(8, 8)], { cropFraction: 0.6 }, 36],
  ['one panorama among square images', [image(8, 8), image(80, 8), image(8, 8)], {}, null],
  ['an input of the same shape', [wide], { aspectRatio: 16 / 9 }, null],
  ['images that EXIF rotates', [image(16, 9, 6)], { aspectRatio: 16 / 9 }, 24],
  ['only test crops', [wide], { testCrops: 3 }, 43],
  ['only random crops', [wide], { hasRandomCrops: true }, 43],
  ['both random crops and test crops', [wide], { testCrops: 3, hasRandomCrops: true }, null],
  ['unreadable images', [corrupt, missing], {}, null],
] as const) {
  test(`a center crop causes ${percent ? 'a' : 'no'} warning with ${name}`, async () => {
    const warnings = await cropWarnings({ ...usual, ...changes }, imageModality, samples);
    const shares = warnings.map((warning) => Number(/(\d+) %.*model\.input\.resize/.exec(warning)?.[1]));
    assert.deepEqual(shares, percent ? [percent] : []);
  });
}

test('only a job with resize: crop has a center crop', () => {
  const job = resolvedTinyJob();
  const cropOf = (resize: string) =>
    centerCropOf({ ...job, model: { ...job.model, preprocessing: { width: 8, height: 4, resize } } });
  assert.deepEqual(['squash', 'pad', 'crop'].map(cropOf), [null, null, { ...usual, aspectRatio: 2, cropFraction: 1 }]);
});

test("a video's aspect ratio accounts for non-square pixels and rotation", async (context) => {
  const folder = await temporaryFolder(context);
  const plain = await writeVideo(folder, { name: 'plain.mp4' });
  await ffmpeg(['-display_rotation', '90', '-i', plain, '-c', 'copy', `${folder}/rotated.mp4`]);
  await ffmpeg(['-i', plain, '-c', 'copy', '-aspect', '2', `${folder}/stretched.mkv`]);
  const videos = await Promise.all([
    ...['plain.mp4', 'rotated.mp4', 'stretched.mkv'].map((name) => readFile(`${folder}/${name}`)),
    smallVideo(folder, { name: 'anamorphic.mp4', filter: 'setsar=4/3' }),
    smallVideo(folder, { name: 'unstated.mp4', filter: 'setsar=0' }),
    corrupt.read(),
  ]);
  assert.deepEqual(await Promise.all(videos.map(clipModality.aspectRatioOf)), [4 / 3, 3 / 4, 2, 16 / 9, 4 / 3, null]);
});
