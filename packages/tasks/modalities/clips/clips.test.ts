import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import sharp from 'sharp';
import { frameNumber, smallVideo, writeVideo } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { imageFingerprints } from '../images/fingerprint.ts';
import { pixelPresets } from '../images/settings.ts';
import { clipModality } from './clips.ts';
import type { ClipSettings } from './settings.ts';

const settings: ClipSettings = {
  height: 8,
  width: 12,
  resize: 'squash',
  frames: 4,
  framesPerSecond: 5,
  ...pixelPresets.unit,
};
const frameBytes = 8 * 12 * 3;

function framesOf(clip: Uint8Array): Uint8Array[] {
  return Array.from({ length: settings.frames }, (_, i) => clip.subarray(i * frameBytes, (i + 1) * frameBytes));
}

test('a clip becomes model input of shape [frames, height, width, 3]', async (context) => {
  const bytes = await smallVideo(await temporaryFolder(context), { name: 'a.mp4' });
  const reader = await clipModality.open({ settings, augment: [] });
  const row = await reader.read({ bytes, timeRange: { start: 0, end: 0.8 } }, null);
  assert.equal(row.length, reader.rowBytes);
  assert.deepEqual(framesOf(row).map(frameNumber), [2, 7, 12, 17]);
  const tf = await import('@tensorflow/tfjs-core');
  await import('@tensorflow/tfjs-backend-cpu');
  const input = clipModality.toInput(settings)(tf, Uint8Array.from([...row, ...row]));
  assert.deepEqual(input.shape, [2, 4, 8, 12, 3]);
  assert.deepEqual(clipModality.inputShape(settings), input.shape.slice(1));
  const last = (await input.data()).at(-1) as number;
  assert.ok(Math.abs(last - (row.at(-1) as number) / 255) < 1e-6);
});

test('a time range without an end time runs to the end of the video', async (context) => {
  const file = await writeVideo(await temporaryFolder(context), { name: 'a.mp4' });
  const reader = await clipModality.open({ settings, augment: [] });
  const rowOf = (timeRange: TimeRange) => reader.read({ bytes: file, timeRange }, null);
  assert.deepEqual(await rowOf({ start: 1 }), await rowOf({ start: 1, end: 2 }));
  await assert.rejects(rowOf({ start: 3 }), /no frame at 3 s/);
  assert.deepEqual([await clipModality.secondsOf?.(file), await clipModality.secondsOf?.(`${file}x`)], [2, null]);
});

test('a random flip applies to either all frames of a clip or none', async (context) => {
  const halves = { name: 'a.mp4', filter: 'drawbox=x=32:w=32:color=black:t=fill' };
  const bytes = await smallVideo(await temporaryFolder(context), halves);
  const reader = await clipModality.open({ settings, augment: [{ kind: 'flip', axis: 'horizontal' }] });
  const sides = async (view: number): Promise<string> => {
    const row = await reader.read({ bytes }, keyedStream(1, 'augment', view, 'a'));
    const darkSides = framesOf(row).map((frame) => ((frame[0] as number) < (frame[33] as number) ? 'left' : 'right'));
    return [...new Set(darkSides)].join();
  };
  const views = await Promise.all(Array.from({ length: 8 }, (_, view) => sides(view)));
  assert.deepEqual([...new Set(views)].sort(), ['left', 'right']);
});

test('temporal crop augmentation starts a clip at a random, reproducible frame within its time range', async (context) => {
  const bytes = await smallVideo(await temporaryFolder(context), { name: 'a.mp4' });
  const timeRange = { start: 0.2, end: 1.8 };
  const read = async (augment: Parameters<typeof clipModality.open>[0]['augment'], view: number): Promise<Uint8Array> =>
    (await clipModality.open({ settings, augment })).read({ bytes, timeRange }, keyedStream(1, 'augment', view, 'a'));
  const views = Array.from({ length: 12 }, (_, view) => view);
  const rows = await Promise.all(views.map((view) => read([{ kind: 'moment' }], view)));
  const firsts = rows.map((row) => framesOf(row).map(frameNumber));
  // Four frames at 5 fps, from a 25 fps video.
  for (const [first = 0, ...others] of firsts) {
    assert.ok(first >= 5 && first <= 25, `frame ${first}`);
    assert.deepEqual(others, [first + 5, first + 10, first + 15]);
  }
  assert.ok(new Set(firsts.map(([first]) => first)).size > 6);
  assert.deepEqual(await read([{ kind: 'moment' }], 3), rows[3], 'a view is the same whenever it is read');

  // The time range extends past the last frame.
  const reader = await clipModality.open({ settings, augment: [{ kind: 'moment' }] });
  for (const view of views)
    await reader.read({ bytes, timeRange: { start: 0, end: 3.2 } }, keyedStream(1, 'augment', view, 'a'));
});

test('a random crop selects the same region in every frame of a clip', async (context) => {
  const half = { name: 'a.mp4', size: '64x48', filter: 'drawbox=x=32:w=32:color=white:t=fill' };
  const bytes = await smallVideo(await temporaryFolder(context), half);
  const whole = { kind: 'crop', area: [1, 1], aspect: [4 / 3, 4 / 3] } as const;
  const part = { kind: 'crop', area: [0.1, 0.1], aspect: [1, 1] } as const;
  const read = async (augment: Parameters<typeof clipModality.open>[0]['augment'], view: number): Promise<Uint8Array> =>
    (await clipModality.open({ settings, augment })).read({ bytes }, keyedStream(1, 'augment', view, 'a'));
  const asItIs = await (await clipModality.open({ settings, augment: [] })).read({ bytes }, null);
  assert.equal(Buffer.compare(await read([whole], 0), asItIs), 0);
  const shares = new Set<number>();
  for (let view = 0; view < 12; view++) {
    const white = framesOf(await read([part], view)).map(
      (frame) => frame.filter((byte, i) => i % 3 === 0 && byte > 245).length / (frame.length / 3),
    );
    assert.ok(Math.max(...white) - Math.min(...white) < 0.1, white.join());
    shares.add(Math.round((white[0] as number) * 10));
  }
  assert.ok(shares.has(0) && shares.has(10), [...shares].join());
});

test('a video and its resized copy are detected as near-duplicates', async (context) => {
  const folder = await temporaryFolder(context);
  const pattern = 'drawbox=x=9:y=9:w=20:h=20:color=white:t=fill,drawbox=x=40:w=9:color=red:t=fill';
  const [large, small] = await Promise.all([
    smallVideo(folder, { name: 'a.mp4', size: '320x240', filter: pattern }),
    smallVideo(folder, {
      name: 'b.webm',
      size: '320x240',
      filter: `${pattern},scale=160:-1`,
      encoder: ['-c:v', 'libvpx'],
    }),
  ]);
  const { jpeg, width, height } = await clipModality.thumbnail(large);
  assert.deepEqual([width, height], [192, 192]);
  const { channels } = await sharp(jpeg).stats();
  assert.ok(channels.every(({ stdev }) => stdev > 10));
  const prints = await clipModality.openFingerprints();
  const [one, other] = [await prints.of(large), await prints.of(small)];
  assert.ok(one && other && (prints.likeness(one, other) ?? 0) > 0.99);
});

test('takes before a fixed camera are near-duplicates only if they have the same motion, or none', async (context) => {
  const [folder, prints] = [await temporaryFolder(context), await clipModality.openFingerprints()];
  // A small spot moves in front of a patterned background.
  const take = async (position: string, quality: string) => {
    const filter = `geq=lum='120+80*sin(X/7)*cos(Y/9)+40*lt(hypot(X-32-(${position}),Y-24),4)':cb=128:cr=128`;
    const encoder = ['-c:v', 'libx264', '-crf', quality];
    return (await prints.of(await smallVideo(folder, { name: 'a.mp4', seconds: 1, filter, encoder }))) ?? assert.fail();
  };
  const [right, still] = [await take('N-12', '1'), await take('0', '1')];
  const pairs = [
    [right, await take('N-12', '20')],
    [still, await take('0', '28')],
    [right, await take('12-N', '1')],
    [right, still],
  ] as const;
  for (const [one, other] of pairs) assert.notEqual(imageFingerprints.likeness(one.middle, other.middle), null);
  assert.deepEqual(
    pairs.map(([one, other]) => prints.likeness(one, other) !== null),
    [true, true, false, false],
  );
});

test('an unreadable clip causes a warning', async () => {
  const samples = [{ id: 'a.mp4', read: async () => new Uint8Array() }];
  assert.match((await clipModality.warnings('train', samples)).join('\n'), /^1 of 1 train clip .*: a\.mp4: .*empty$/);
});

test('a video with fewer frames than the job samples causes a warning', async (context) => {
  const video = await smallVideo(await temporaryFolder(context), { name: 'a.mp4', seconds: 1 });
  const samples = [{ id: 'a.mp4', read: async () => video }];
  assert.match(
    (await clipModality.warnings('train', samples, { ...settings, frames: 16 })).join(),
    /short: 5 of 16 frames at 5 fps/,
  );
});
