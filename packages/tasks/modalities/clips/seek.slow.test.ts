// Compares clips from many file types with a reference that decodes the whole file and selects frames by timestamp.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { decodingShells } from '../ffmpeg/decoding-shells.ts';
import { ClipDecoding, clipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { decodeClip } from './decode-clip.ts';
import { sampleTimes, spansOf } from './sampling.ts';
import { holdsEarlierFrame, seekedEarlyEnough } from './seek.ts';

const wanted = { height: 12, width: 16, resize: 'squash', frames: 8, framesPerSecond: 12.5 } as const;
const frameBytes = wanted.height * wanted.width * 3;
const seconds = 9;

const h264 = (distance: number, more = ''): string =>
  `-c:v libx264 -preset veryfast -g ${distance} -x264-params scenecut=0:threads=1${more}`;
const hevc = '-c:v libx265 -preset ultrafast -x265-params log-level=none:keyint=50:open-gop=1:pools=1';

/** The file name and its ffmpeg options. The extension selects the container. */
const kinds: readonly (readonly [what: string, name: string, options: string])[] = [
  ['H.264 with audio, as from a phone', 'a.mp4', `${h264(30)} -c:a aac`],
  ['a single keyframe', 'a.m4v', `${h264(999)} -c:a aac`],
  ['HEVC with open GOPs', 'a.mov', `${hevc} -tag:v hvc1 -c:a aac`],
  ['fragmented', 'a.mp4', `${h264(50)} -c:a aac -movflags frag_keyframe+empty_moov`],
  [
    'variable frame rate',
    'a.mp4',
    `-vf select='lt(mod(n,50),30)+not(mod(n,4))' -fps_mode passthrough ${h264(50)} -c:a aac`,
  ],
  ['open GOPs, low frame rate', 'a.mkv', `-r 5 ${h264(20, ':open_gop=1:bframes=4')} -c:a aac`],
  ['VP9', 'a.webm', '-c:v libvpx-vp9 -cpu-used 8 -g 64 -c:a libopus'],
  ['MPEG-4 and MP3', 'a.avi', '-c:v mpeg4 -bf 2 -g 80 -c:a mp3'],
  ['H.264 in a transport stream', 'a.ts', `${h264(50)} -c:a aac`],
  ['HEVC with open GOPs in a transport stream', 'a.ts', `${hevc} -c:a aac`],
  ['open GOPs, as from a camcorder', 'a.mts', `${h264(40, ':open_gop=1')} -c:a ac3`],
  ['periodic intra refresh', 'a.ts', `${h264(50, ':intra-refresh=1')} -c:a aac`],
  ['a television recording: MPEG-2', 'a.mpg', '-c:v mpeg2video -bf 2 -g 15 -c:a mp2'],
  ['Flash video', 'a.flv', `${h264(50)} -c:a aac`],
  ['Windows Media', 'a.wmv', '-c:v wmv2 -g 100 -c:a wmav2'],
];

for (const [what, name, options] of kinds) {
  test(`seeking gives the same frames as decoding from the start: ${path.extname(name)}, ${what}`, async (context) => {
    const file = await encode(context, name, options);
    const reference = await allFrames(file);
    for (const start of [0.33, 4.37, 7.78]) {
      const clip = await decodeClip(file, { start, end: start + wanted.frames / wanted.framesPerSecond }, wanted);
      const found = Array.from({ length: wanted.frames }, (_, i) => frameAt(clip, i));
      assert.deepEqual(found, expected(reference, start), `from ${start} s on`);
      assert.ok(new Set(found).size > 2, 'it moves');
    }
    await assertAllSamplings(file, reference);
  });
}

const geometry = { height: wanted.height, width: wanted.width, resize: wanted.resize };
const uniform = { ...geometry, frames: 4, sampling: 'uniform', segments: 1 } as const;
const dense = { ...geometry, frames: 4, sampling: 'dense', segments: 1, framesPerSecond: 4 } as const;
const views: readonly (readonly [range: Partial<TimeRange>, clip: ClipFrames])[] = [
  [{}, uniform],
  [{}, { ...dense, segments: 4 }],
  [{}, { ...uniform, segments: 4, moment: 1 }],
  [{}, { ...dense, moment: 0 }],
  [{}, { ...dense, moment: 1 }],
  [
    { start: 2.31, end: 7.9 },
    { ...uniform, moment: 0 },
  ],
  [
    { start: 2.31, end: 7.9 },
    { ...dense, segments: 4, moment: 0.3 },
  ],
  [{ start: 4.02, end: 4.12 }, dense],
];

/** Decodes each view in one run with all the others, in a batch of its own, and on the path for single spans. */
async function assertAllSamplings(file: string, reference: readonly ShownFrame[]): Promise<void> {
  const [batched, single] = [new ClipDecoding(decodingShells), new ClipDecoding(decodingShells)];
  single.clips.submit = async () => null;
  const duration = (await batched.videoSeconds(file)) as number;
  const together = await Promise.all(views.map(([range, clip]) => decodeClip(file, range, clip, batched)));
  for (const [i, [range, clip]] of views.entries()) {
    const numbers = displayed(reference, range, duration, clip);
    const what = JSON.stringify([range, clip]);
    assert.deepEqual(numbersOf(together[i] as Uint8Array, reference), numbers, `together: ${what}`);
    assert.deepEqual(numbersOf(await decodeClip(file, range, clip, batched), reference), numbers, `batched: ${what}`);
    assert.deepEqual(numbersOf(await decodeClip(file, range, clip, single), reference), numbers, `single: ${what}`);
  }
}

for (const [what, options, copyOptions, decodedMax] of [
  ['B-frames and audio', `${h264(999, ':bframes=3:b-adapt=0')} -c:a aac`, '', 120],
  ['short GOPs', `${h264(10, ':bframes=0')} -an`, '', 40],
  ['open GOPs', `${h264(30, ':open_gop=1:bframes=3:b-adapt=0')} -c:a aac`, '', 120],
  ['an edit list that trims the start', `${h264(30)} -c:a aac`, '-ss 0.5', 70],
  ['an edit list that delays the start', `${h264(30)} -an`, '-itsoffset 0.3', 70],
] as const) {
  test(`the decoder skips unneeded frames and still returns the same clip: ${what}`, async (context) => {
    const original = await encode(context, 'a.mp4', options);
    const file = copyOptions ? `${original}.mp4` : original;
    if (copyOptions) await ffmpeg([...copyOptions.split(' '), '-i', original, '-c', 'copy', file]);
    await assertAllSamplings(file, await allFrames(file));
    const work = countWork(context);
    await decodeClip(file, {}, uniform);
    assert.ok(work.frames > 0 && work.frames <= decodedMax, `decoded ${work.frames} of 225 frames`);
    assert.equal(work.runs, 1);
  });
}

for (const [what, name, options, length, range] of [
  ['a video of two frames', 'a.mp4', '-an', { video: 0.08 }, {}],
  ['a video of two frames without an index', 'a.mkv', '-an', { video: 0.08 }, {}],
  ['a time range that overshoots the end', 'a.mp4', '-an', { video: 2 }, { start: 1, end: 5 }],
  ['an MP4 file whose audio outlasts the video', 'a.mp4', '-c:a aac', { video: 2, audio: 6 }, {}],
  ['a Matroska file whose audio outlasts the video', 'a.mkv', '-c:a aac', { video: 2, audio: 6 }, {}],
  ['a file without a duration in its header', 'a.mkv', '-an -live 1', { video: 2 }, {}],
] as const) {
  test(`sampled frames are spread over the frames that actually exist in ${what}`, async (context) => {
    const file = await encode(context, name, `${h264(30)} ${options}`, length);
    const reference = await allFrames(file);
    for (const clip of [uniform, { ...dense, segments: 4 }]) {
      const found = numbersOf(await decodeClip(file, range, clip), reference);
      const exact = displayed(reference, { ...range, end: length.video }, length.video, clip);
      // Without an index, the end of the video is known only to a few frames.
      const tolerance = length.video > 1 ? 3 : 0;
      assert.equal(found.length, exact.length);
      assert.ok(
        found.every((number, i) => Math.abs(number - (exact[i] as number)) <= tolerance),
        `${found} / ${exact}`,
      );
    }
  });
}

test('a time range after the end of the video is a bad sample', async (context) => {
  const file = await encode(context, 'a.mp4', `${h264(30)} -an`, { video: 2 });
  await assert.rejects(decodeClip(file, { start: 3, end: 5 }, uniform), BadSample);
});

for (const name of ['a.mp4', 'a.mkv']) {
  test(`the decoding cost of a long video is bounded by the number of sampled frames: ${name}`, async (context) => {
    const file = await encode(context, name, `-r 5 ${h264(10)} -an`, { video: 240 });
    const reference = await allFrames(file);
    const duration = (await clipDecoding.videoSeconds(file)) as number;
    const work = countWork(context);
    for (const clip of [uniform, { ...dense, segments: 4 }])
      assert.deepEqual(
        numbersOf(await decodeClip(file, {}, clip), reference),
        displayed(reference, {}, duration, clip),
      );
    assert.ok(work.frames > 0 && work.frames < 250, `decoded ${work.frames} of 1200 frames`);
    assert.ok(work.runs <= 4, `${work.runs} runs`);
  });
}

async function encode(
  context: TestContext,
  name: string,
  options: string,
  { video = seconds, audio = video }: { readonly video?: number; readonly audio?: number } = {},
): Promise<string> {
  const file = path.join(await temporaryFolder(context), name);
  const inputs = ['-f', 'lavfi', '-i', `testsrc2=s=64x48:r=25:d=${video}`, '-f', 'lavfi', '-i', `sine=d=${audio}`];
  await ffmpeg([...inputs, '-pix_fmt', 'yuv420p', ...options.split(' '), '-threads', '1', file]);
  return file;
}

/** Counts ffmpeg runs, and repeats each with a verbose log, which has the number of decoded frames. */
function countWork(context: TestContext): { readonly runs: number; readonly frames: number } {
  const [work, { run }] = [{ runs: 0, frames: 0 }, DecodingShell.prototype];
  context.mock.method(DecodingShell.prototype, 'run', async function (this: DecodingShell, options: readonly string[]) {
    const { stderr } = await run.call(this, options.with(options.indexOf('repeat+level+info'), 'verbose'));
    work.runs += 1;
    for (const [, frames] of stderr.matchAll(/(\d+) frames decoded/g)) work.frames += Number(frames);
    return run.call(this, options);
  });
  return work;
}

/** The number of the frame that is displayed at each sample time. Identical frames have the number of the first. */
function displayed(
  reference: readonly ShownFrame[],
  range: Partial<TimeRange>,
  duration: number,
  clip: ClipFrames,
): number[] {
  return spansOf(range, duration, clip)
    .flatMap(sampleTimes)
    .map((sampleTime) => reference.findLast(({ time }) => time <= sampleTime) ?? reference[0])
    .map((frame) => reference.findIndex(({ pixels }) => pixels === frame?.pixels));
}

function numbersOf(clip: Uint8Array, reference: readonly ShownFrame[]): number[] {
  const frames = Array.from({ length: clip.length / frameBytes }, (_, i) => frameAt(clip, i));
  return frames.map((frame) => reference.findIndex(({ pixels }) => pixels === frame));
}

test('the decoder detects when a seek overshoots the first frame of the requested clip', () => {
  const place = { stream: 0, first: 2, frames: 8, framesPerSecond: 12.5, isTrimmed: true } as const;
  for (const [told, reached, still] of [
    [[], false, false],
    [[2.04, 2.04], false, false],
    [[2, 3], true, false],
    [[1, 2.5], true, false],
    [[1, 2.54], true, true],
  ] as const) {
    assert.deepEqual([seekedEarlyEnough(place, told), holdsEarlierFrame(place, told)], [reached, still], `${told}`);
  }
});

interface ShownFrame {
  /** Seconds. */
  readonly time: number;
  readonly pixels: string;
}

async function allFrames(file: string): Promise<ShownFrame[]> {
  const scale = `scale=${wanted.width}:${wanted.height}:flags=bicubic+accurate_rnd+bitexact`;
  const output = ['-fps_mode', 'passthrough', '-f', 'rawvideo', '-pix_fmt', 'rgb24', 'pipe:1'];
  const options = ['-hide_banner', '-flags', 'bitexact', '-i', file, '-vf', `settb=AVTB,showinfo,${scale}`, ...output];
  const { stdout, stderr } = await promisify(execFile)(await ffmpegProgram(), options, {
    encoding: 'buffer',
    maxBuffer: 2 ** 28,
  });
  const times = [...stderr.toString().matchAll(/ pts: *(\d+) /g)].map(([, time]) => Number(time) / 1e6);
  assert.equal(stdout.length, times.length * frameBytes);
  return times.map((time, i) => ({ time, pixels: frameAt(stdout, i) }));
}

function frameAt(frames: Uint8Array, i: number): string {
  return Buffer.from(frames.subarray(i * frameBytes, (i + 1) * frameBytes)).toString('base64');
}

/**
 * Returns the expected frame for each sample time: the last one closer to it than to the next sample time. None
 * precedes the clip's first frame.
 */
function expected(reference: readonly ShownFrame[], start: number): string[] {
  const shown = reference.filter(({ time }) => time > start - 1e-6);
  return Array.from({ length: wanted.frames }, (_, i) => {
    const isBefore = ({ time }: ShownFrame): boolean => Math.round((time - start) * wanted.framesPerSecond + 1e-6) <= i;
    return (shown.findLast(isBefore) ?? shown[0])?.pixels ?? '';
  });
}

test('a clip that starts within the first frames of an AVI file with B-frames is not gray', async (context) => {
  const file = path.join(await temporaryFolder(context), 'a.avi');
  await ffmpeg([
    '-f',
    'lavfi',
    '-i',
    'smptebars=s=64x48:d=2',
    '-c:v',
    'mpeg4',
    '-q:v',
    '2',
    '-bf',
    '2',
    '-g',
    '99',
    file,
  ]);
  for (const clip of [wanted, { ...wanted, sampling: 'dense', segments: 1 }] as const) {
    const firstFrameAt = async (start: number) =>
      (await decodeClip(file, { start, end: start + 0.64 }, clip)).subarray(0, frameBytes);
    const expected = await firstFrameAt(0);
    for (const start of [0.03, 0.05, 0.07, 0.1, 0.14]) {
      const found = await firstFrameAt(start);
      assert.ok(
        found.every((byte, i) => Math.abs(byte - (expected[i] as number)) < 16),
        `at ${start} s`,
      );
    }
  }
});
