import assert from 'node:assert/strict';
import { rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { clipDecoding } from '@thaw/tasks/modalities/clips/clip-decoding.ts';
import { decodeClip } from '@thaw/tasks/modalities/clips/decode-clip.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { contentOf, readSampleFile, readSamplePieces, sampleStamp } from '../sample-file.ts';
import { readFramesSync, statSample, statSampleSync } from './frame-folder.ts';
import { framesAmong } from './frame-names.ts';

/** Writes frames without leading zeros. Frame N has the gray level 4 N. */
async function frameFolder(context: TestContext, count: number, format: 'png' | 'jpg' = 'png') {
  const file = `${await temporaryFolder(context)}/`;
  for (let i = 0; i < count; i++) {
    const create = { width: 16, height: 12, channels: 3, background: { r: 4 * i, g: 4 * i, b: 4 * i } } as const;
    await sharp({ create }).toFile(path.join(file, `frame${i}.${format}`));
  }
  return { file, bytes: undefined, content: undefined };
}

const wanted = { height: 4, width: 4, resize: 'squash', frames: 16, framesPerSecond: 12.5 } as const;
const frameNumbers = (clip: Uint8Array) => Array.from({ length: 16 }, (_, i) => Math.round((clip[48 * i] ?? 0) / 4));

for (const [count, format, seconds, step] of [
  [16, 'png', 1.28, 1],
  [32, 'jpg', 1.28, 2],
  [60, 'png', 2.4, 2],
] as const) {
  test(`${count} ${format} frames decode in order, both from the folder and from its serialized bytes`, async (context) => {
    const sample = await frameFolder(context, count, format);
    const bytes = await readSampleFile(sample);
    const clip = await decodeClip(sample.file, {}, wanted);
    const first = (count - 16 * step) / 2;
    // A sample time can be halfway between two frames.
    const offsets = frameNumbers(clip).map((number, i) => number - (first + step * i));
    assert.ok(
      offsets.every((offset) => offset >= 0 && offset < step),
      `${offsets}`,
    );
    assert.deepEqual(await decodeClip(bytes, {}, wanted), clip);
    assert.deepEqual(
      [await clipDecoding.fileSeconds(sample.file), await clipDecoding.fileSeconds(bytes)],
      [seconds, seconds],
    );
  });
}

test('a folder of video frames yields the same bytes whether read synchronously, asynchronously or in chunks', async (context) => {
  const file = `${await temporaryFolder(context)}/`;
  await writeFiles(file, { '1.jpg': 'odd', '2.jpg': 'even', 'notes.txt': 'unused' });
  const stats = await statSample(file);
  assert.deepEqual(statSampleSync(file), stats);
  const sample = { file, bytes: stats.size, content: undefined };
  const bytes = await readSampleFile(sample);
  assert.deepEqual(readFramesSync(stats.frames ?? []), bytes);
  const pieces: Buffer[] = [];
  for await (const piece of readSamplePieces(sample, { offset: 5, pieceBytes: 100 })) pieces.push(piece);
  assert.deepEqual(Buffer.concat(pieces), bytes.subarray(5));
  // Dataset digests and cached features depend on these bytes.
  assert.equal(contentOf(bytes), 'b25fb97c2f31414215b32167cfda6d7e');
});

test('adding or reordering images in a folder of video frames is detected as a change to the sample', async (context) => {
  const sample = await frameFolder(context, 3);
  const before = await readSampleFile(sample);
  await rename(path.join(sample.file, 'frame0.png'), path.join(sample.file, 'frame9.png'));
  assert.notDeepEqual(await readSampleFile(sample), before);
  await writeFile(path.join(sample.file, 'frame10.png'), 'more');
  await assert.rejects(sampleStamp({ ...sample, bytes: before.length }), { code: 'DataInvalid' });
});

test('optical flow images are ignored in a folder that also has ordinary video frames', () => {
  const names = (...given: string[]) => framesAmong(given).map(({ name }) => name);
  const flow = ['flow_x_1.jpg', 'flow_x_2.jpg', 'flow_x_3.jpg'];
  assert.deepEqual(names(...flow, 'img_10.jpg', 'img_9.jpg', 'cover1.jpg', '._img_9.jpg'), ['img_9.jpg', 'img_10.jpg']);
  assert.deepEqual(names(...flow), flow);
  assert.deepEqual(names('a.jpg', '1.jpg', '2.png', '3.txt'), []);
});

test('a time range decodes if its JPEG frames are less tall than the first frame', async (context) => {
  const { file } = await frameFolder(context, 60, 'jpg');
  await sharp({ create: { width: 16, height: 32, channels: 3, background: 'black' } }).toFile(`${file}frame0.jpg`);
  const sampling = { sampling: 'dense', segments: 1, framesPerSecond: 25 } as const;
  const clip = await decodeClip(file, { start: 0.8, end: 1.44 }, { ...wanted, ...sampling });
  assert.deepEqual(
    frameNumbers(clip),
    Array.from({ length: 16 }, (_, i) => 20 + i),
  );
});
