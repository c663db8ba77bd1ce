import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import {
  ffmpeg,
  frameNumber,
  type SmallVideo,
  smallVideo,
  writeVideo,
} from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShells, decodingLimits } from '../ffmpeg/decoding-shells.ts';
import { ClipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { decodeClip } from './decode-clip.ts';
import type { CenterSampling } from './sampling.ts';

type CenterFrames = ClipFrames & CenterSampling;

const wanted: CenterFrames = { height: 16, width: 24, resize: 'squash', frames: 8, framesPerSecond: 10 };
const frameBytes = 16 * 24 * 3;

/** Which frames of the video are in the clip. */
async function framesOf(video: Uint8Array, timeRange: Partial<TimeRange> = {}, more: Partial<CenterFrames> = {}) {
  const clip = await decodeClip(video, timeRange, { ...wanted, ...more });
  return Array.from({ length: clip.length / frameBytes }, (_, i) =>
    frameNumber(clip.subarray(i * frameBytes, (i + 1) * frameBytes)),
  );
}

/**
 * Computes the expected frames from all timestamps: for each sample time, the last frame closer to it than to the next.
 */
function expectedFrames(times: readonly number[], { start, end }: Required<TimeRange>): number[] {
  const { frames, framesPerSecond } = wanted;
  const first = Math.max(start, (start + end - frames / framesPerSecond) / 2);
  const moments = times.map((time) => (time < first - 1e-6 ? -1 : Math.round((time - first) * framesPerSecond + 1e-6)));
  // Frame numbers from before some frames were dropped.
  const numbers = times.map((time) => Math.round(time / (times[1] as number)));
  const earliest = moments.findIndex((moment) => moment >= 0);
  return Array.from({ length: frames }, (_, i) => {
    return numbers[
      Math.max(
        earliest,
        moments.findLastIndex((moment) => moment >= 0 && moment <= i),
      )
    ] as number;
  });
}

test('a video decodes identically from its path and from its bytes, and the file is not modified', async (context) => {
  const folder = await temporaryFolder(context);
  const files = [
    await writeVideo(folder, { name: 'a video.mp4' }),
    await writeVideo(folder, { name: 'b.mp4', rate: '10' }),
  ];
  const [before, other] = await Promise.all(files.map((file) => readFile(file)));
  const shells = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  const timeRange = { start: 0.4, end: 1.6 };
  const decoded = async (video: Uint8Array | string) => decodeClip(video, timeRange, wanted, shells);
  // Alternate inputs: the shell must neither reread nor overwrite an earlier one.
  const clips = [await decoded(files[0] as string), await decoded(other as Buffer), await decoded(files[0] as string)];
  assert.deepEqual(clips, [await decoded(before as Buffer), await decoded(files[1] as string), clips[0]]);
  assert.deepEqual(await Promise.all(files.map((file) => readFile(file))), [before, other]);
});

test('a video inside an archive decodes identically to the standalone file', async (context) => {
  const folder = await temporaryFolder(context);
  // The second video starts late in its file, where frames before the requested ones are skipped.
  const videos = await Promise.all(
    [{ name: 'a.mp4' }, { name: 'b.mp4', seconds: 6, encoder: ['-c:v', 'libx264', '-g', '999', '-bf', '3'] }].map(
      (video) => smallVideo(folder, video),
    ),
  );
  const file = path.join(folder, 'both.tar');
  await writeFile(file, Buffer.concat([Buffer.alloc(777), ...videos, Buffer.alloc(99)]));
  let offset = 777;
  for (const video of videos) {
    const piece = { file, offset, bytes: video.length };
    offset += video.length;
    const timeRange = { start: 0.2 };
    assert.deepEqual(await decodeClip(piece, timeRange, wanted), await decodeClip(video, timeRange, wanted));
  }
  const nothing = { file, offset: 0, bytes: 777 };
  await assert.rejects(decodeClip(nothing, {}, wanted), BadSample);
});

const everyFrame = (rate: number, seconds = 2): number[] =>
  Array.from({ length: Math.round(rate * seconds) }, (_, i) => i / rate);

const videos: readonly (readonly [what: string, video: SmallVideo, times: readonly number[]])[] = [
  ['h264 in mp4', { name: 'a.mp4' }, everyFrame(25)],
  [
    'h264 with one keyframe and B-frames',
    { name: 'a.mkv', encoder: ['-c:v', 'libx264', '-crf', '1', '-g', '999', '-bf', '3'] },
    everyFrame(25),
  ],
  [
    'hevc',
    { name: 'a.mp4', encoder: ['-c:v', 'libx265', '-crf', '1', '-x265-params', 'log-level=none'] },
    everyFrame(25),
  ],
  [
    'vp9 at 29.97 frames a second',
    { name: 'a.webm', rate: '30000/1001', encoder: ['-c:v', 'libvpx-vp9', '-crf', '1', '-b:v', '0', '-cpu-used', '8'] },
    everyFrame(30_000 / 1001),
  ],
  [
    'vp8 of odd size',
    { name: 'a.webm', size: '65x49', encoder: ['-c:v', 'libvpx', '-crf', '4', '-b:v', '9M', '-cpu-used', '8'] },
    everyFrame(25),
  ],
  [
    'av1',
    { name: 'a.mp4', encoder: ['-c:v', 'libsvtav1', '-crf', '1', '-preset', '10', '-svtav1-params', 'lp=1'] },
    everyFrame(25),
  ],
  ['mpeg4 in avi', { name: 'a.avi', encoder: ['-c:v', 'mpeg4', '-q:v', '2'] }, everyFrame(25)],
  [
    'motion JPEG at 15 frames a second',
    { name: 'a.avi', rate: '15', encoder: ['-c:v', 'mjpeg', '-q:v', '2'] },
    everyFrame(15),
  ],
  ['mpeg2 in a transport stream', { name: 'a.ts', encoder: ['-c:v', 'mpeg2video', '-q:v', '2'] }, everyFrame(25)],
  [
    'variable frame rate',
    { name: 'a.mp4', filter: "select='lt(n,20)+not(mod(n,4))'" },
    everyFrame(25).filter((_, n) => n < 20 || n % 4 === 0),
  ],
];

for (const [what, video, times] of videos) {
  test(`frames are selected by timestamp: ${what}`, async (context) => {
    const bytes = await smallVideo(await temporaryFolder(context), video);
    for (const timeRange of [
      { start: 0.7, end: 1.9 },
      { start: 0, end: 0.8 },
    ]) {
      assert.deepEqual(await framesOf(bytes, timeRange), expectedFrames(times, timeRange));
    }
  });
}

async function aVideo(context: TestContext): Promise<Buffer> {
  return smallVideo(await temporaryFolder(context), { name: 'a.mp4' });
}

test('without a time range, the clip is taken from the middle of the video', async (context) => {
  const video = await aVideo(context);
  const [one, other] = await Promise.all([decodeClip(video, {}, wanted), decodeClip(video, {}, wanted)]);
  assert.deepEqual(one, other);
  assert.deepEqual(await framesOf(video), await framesOf(video, { start: 0.1, end: 1.9 }));
});

test('a video too short for the requested frame count is looped, or rejected if it is far too short', async (context) => {
  const video = await aVideo(context);
  const frames = await framesOf(video, { start: 1, end: 1.5 });
  assert.deepEqual(frames.slice(5), frames.slice(0, 3));
  assert.deepEqual(frames.slice(0, 5), expectedFrames(everyFrame(25), { start: 1, end: 1.5 }).slice(0, 5));
  await assert.rejects(decodeClip(video, { start: 1, end: 1.25 }, wanted), {
    message: /short: 3 of 8 frames at 10 fps$/,
  });
});

test('video decoding applies the rotation metadata and pixel aspect ratio, as a video player does', async (context) => {
  const folder = await temporaryFolder(context);
  const [flat, turned, wide] = ['flat.mp4', 'turned.mp4', 'wide.mp4'].map((name) => path.join(folder, name)) as [
    string,
    string,
    string,
  ];
  const halves = 'color=black:s=64x64:d=1,drawbox=x=32:w=32:color=white:t=fill';
  await ffmpeg(['-f', 'lavfi', '-i', halves, flat]);
  await ffmpeg(['-display_rotation', '90', '-i', flat, '-c', 'copy', turned]);
  await ffmpeg(['-f', 'lavfi', '-i', `${halves},setsar=2`, wide]);
  const levels = async (file: string, resize: ClipFrames['resize'], places: readonly number[]) => {
    const clip = await decodeClip(await readFile(file), {}, { ...wanted, height: 24, resize });
    return places.map((pixel) => Math.round((clip[3 * pixel] as number) / 255));
  };
  const [above, below, left, right] = [24 * 2 + 12, 24 * 21 + 12, 24 * 12 + 2, 24 * 12 + 21];
  assert.deepEqual(await levels(flat, 'squash', [left, right]), [0, 1]);
  assert.deepEqual(await levels(turned, 'squash', [above, below]), [1, 0]);
  // 2 to 1: half as high as wide, black above and below.
  assert.deepEqual(await levels(wide, 'pad', [24 * 2 + 21, 24 * 12 + 21]), [0, 1]);
});

/** A second of silence: 8000 samples of a byte. */
function soundAlone(): Buffer {
  const header = Buffer.from(
    'RIFF....WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x40\x1f\0\0\x01\0\x08\0data....',
    'latin1',
  );
  header.writeUInt32LE(8036, 4);
  header.writeUInt32LE(8000, 40);
  return Buffer.concat([header, Buffer.alloc(8000, 128)]);
}

const broken: readonly (readonly [what: string, broken: (video: Buffer) => Uint8Array, reason: RegExp])[] = [
  ['is empty', () => new Uint8Array(), /^the file is empty$/],
  ['is not a video', () => Buffer.from('path,label\n'.repeat(99)), /not a video.* \(Invalid data/],
  ['is a web page', () => Buffer.from('<!DOCTYPE html><html><body>404</body></html>'), /web page.*; /],
  ['has only audio', () => soundAlone(), /no video stream$/],
  ['is truncated before its index', (video) => video.subarray(0, video.length / 2), /truncated.* \(moov/],
  [
    'is corrupt in the middle',
    (video) => Buffer.from(video).fill(0xff, video.length >> 2, video.length >> 1),
    /corrupt near 0:00.* \(/,
  ],
];
for (const [what, made, reason] of broken) {
  test(`decoding rejects a file that ${what}`, async (context) => {
    const bytes = made(await aVideo(context));
    await assert.rejects(decodeClip(bytes, {}, wanted), (thrown: Error) => {
      assert.match(thrown.message, reason);
      return thrown instanceof BadSample;
    });
  });
}

test('a corrupt video in a batch is reported without affecting the others', async (context) => {
  const folder = await temporaryFolder(context);
  const encoder = ['-c:v', 'libx264', '-g', '5', '-movflags', '+faststart'];
  const whole = await smallVideo(folder, { name: 'a.mp4', encoder });
  const other = await smallVideo(folder, { name: 'b.avi', rate: '10', encoder: ['-c:v', 'mpeg4', '-q:v', '2'] });
  const damaged = Buffer.from(whole);
  damaged.fill(0xff, Math.floor(whole.length * 0.4), Math.floor(whole.length * 0.7));
  const videos = [whole, other, damaged, Buffer.from('no video'), other, whole];
  const timeRange = { start: 0.4, end: 1.6 };
  const alone: unknown[] = [];
  for (const video of videos) alone.push(await decodeClip(video, timeRange, wanted).catch((thrown) => thrown));
  const together = await Promise.allSettled(videos.map((video) => decodeClip(video, timeRange, wanted)));
  assert.deepEqual(
    together.map((one) => (one.status === 'fulfilled' ? one.value : one.reason)),
    alone,
  );
  assert.deepEqual(
    alone.map((one) => one instanceof BadSample),
    [false, false, true, true, false, false],
  );
});

test('video decoding rejects a truncated file even if its header is intact', async (context) => {
  const folder = await temporaryFolder(context);
  const video = await smallVideo(folder, {
    name: 'a.mp4',
    encoder: ['-c:v', 'libx264', '-g', '5', '-movflags', '+faststart'],
  });
  await assert.rejects(decodeClip(video.subarray(0, video.length * 0.6), {}, wanted), BadSample);
});

test("a clip is taken from the middle of a video even if the header does not give the video's duration", async (context) => {
  const folder = await temporaryFolder(context);
  const film = await writeVideo(folder, { name: 'film.mkv', encoder: ['-c:v', 'libx264', '-crf', '1', '-bf', '0'] });
  const made = async (name: string, options: readonly string[]): Promise<Buffer> => {
    await ffmpeg(['-i', film, ...options, '-c:v', 'copy', path.join(folder, name)]);
    return readFile(path.join(folder, name));
  };
  const live = await made('live.mkv', ['-f', 'matroska', '-live', '1']);
  // The audio is longer than the video stream.
  const screen = await made('screen.mp4', ['-f', 'lavfi', '-i', 'sine=d=9', '-map', '0', '-map', '1']);
  const { length } = live;
  for (const [what, video, [from, to]] of [
    ['a live recording', live, [13, 17]],
    ['one that was cut off', live.subarray(0, length * 0.7), [1, 12]],
    ['long sound', screen, [13, 17]],
  ] as const) {
    const [first = 0, ...others] = await framesOf(video);
    assert.ok(first >= from && first <= to, `${what}: from frame ${first} on`);
    assert.ok(Math.abs((others.at(-1) ?? 0) - first - 17.5) < 1, what);
  }
});

test('video decoding skips cover art and still images that precede the video stream', async (context) => {
  const folder = await temporaryFolder(context);
  const [film, cover, both] = ['film.mkv', 'cover.png', 'both.mkv'].map((name) => path.join(folder, name)) as [
    string,
    string,
    string,
  ];
  await writeVideo(folder, { name: 'film.mkv' });
  await ffmpeg(['-i', film, '-frames:v', '1', cover]);
  for (const kind of ['attached_pic', '0']) {
    const streams = ['-map', '1', '-map', '0', '-c:v:0', 'mjpeg', '-c:v:1', 'copy', '-disposition:v:0', kind];
    await ffmpeg(['-i', film, '-i', cover, ...streams, both]);
    assert.deepEqual(await framesOf(await readFile(both)), await framesOf(await readFile(film)), kind);
  }
});

test('decoding a variable-frame-rate video fills the gaps by repeating the previous frame', async (context) => {
  const filter = "select='not(n)+eq(n,30)+eq(n,49)'";
  const video = await smallVideo(await temporaryFolder(context), { name: 'a.mp4', filter });
  const shown = await framesOf(video, { start: 0.6, end: 1.4 });
  assert.deepEqual(shown.map(Math.abs), [0, 0, 0, 0, 0, 0, 30, 30]);
});

test('an HLS playlist given as a video is rejected, so that it cannot make ffmpeg open other files', async (context) => {
  const folder = await temporaryFolder(context);
  await writeVideo(folder, { name: 'secret.ts', encoder: ['-c:v', 'mpeg2video'] });
  const list = `#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\nfile://${folder}/secret.ts\n#EXT-X-ENDLIST\n`;
  await writeFile(path.join(folder, 'list.m3u8'), list);
  await assert.rejects(decodeClip(Buffer.from(list), {}, wanted), BadSample);
});

for (const [what, limits, reason] of [
  ['a clock', { seconds: 0.05 }, /timed out.* 0.05 s$/],
  ['the CPU', { cpuSeconds: 1 }, /\b1 s of CPU/],
  ['memory', { memoryBytes: 350e6 }, /buffer|frame|memory/],
] as const) {
  test(`a video that exceeds a decoding limit (${what}) is rejected as a bad sample`, async (context) => {
    const folder = await temporaryFolder(context);
    const encoder = ['-c:v', 'libx264', '-preset', 'ultrafast', '-threads', '1'];
    // Upscaling a gray frame is much faster than generating each pixel.
    const filter = 'scale=7680:4320:flags=neighbor';
    const second = await writeVideo(folder, { name: 'a.mp4', size: '64x36', filter, rate: '2', seconds: 1, encoder });
    const long = path.join(folder, 'long.mp4');
    await ffmpeg(['-stream_loop', '99', '-i', second, '-c', 'copy', long]);
    const shells = new ClipDecoding(new DecodingShells({ ...decodingLimits, ...limits }, 1));
    const slow = { ...wanted, framesPerSecond: 0.1 };
    await assert.rejects(decodeClip(await readFile(long), {}, slow, shells), (thrown: Error) => {
      assert.match(thrown.message, reason);
      return thrown instanceof BadSample;
    });
    if (what !== 'a clock') await decodeClip(await aVideo(context), {}, wanted, shells);
  });
}
