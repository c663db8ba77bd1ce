// Compares clips from many file types with a reference that decodes the whole file and selects frames by timestamp.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { ffmpegProgram } from '../../environment/ffmpeg-program.ts';
import type { ClipFrames } from './clip-frames.ts';
import { decodeClip } from './decode-clip.ts';
import { holdsEarlierFrame, seekedEarlyEnough } from './seek.ts';

const wanted: ClipFrames = { height: 12, width: 16, resize: 'squash', frames: 8, framesPerSecond: 12.5 };
const frameBytes = wanted.height * wanted.width * 3;
const seconds = 9;

const h264 = (distance: number, more = ''): string =>
  `-c:v libx264 -preset veryfast -g ${distance} -x264-params scenecut=0:threads=1${more}`;
const hevc = '-c:v libx265 -preset ultrafast -x265-params log-level=none:keyint=50:open-gop=1:pools=1';

/** The file name and its ffmpeg options. The extension selects the container. */
const kinds: readonly (readonly [what: string, name: string, options: string])[] = [
  ['a phone: H.264 and sound', 'a.mp4', `${h264(30)} -c:a aac`],
  ['one key frame in all of it', 'a.m4v', `${h264(999)} -c:a aac`],
  ['HEVC with open groups', 'a.mov', `${hevc} -tag:v hvc1 -c:a aac`],
  ['in fragments', 'a.mp4', `${h264(50)} -c:a aac -movflags frag_keyframe+empty_moov`],
  [
    'a changing rate',
    'a.mp4',
    `-vf select='lt(mod(n,50),30)+not(mod(n,4))' -fps_mode passthrough ${h264(50)} -c:a aac`,
  ],
  ['open GOPs, low frame rate', 'a.mkv', `-r 5 ${h264(20, ':open_gop=1:bframes=4')} -c:a aac`],
  ['VP9', 'a.webm', '-c:v libvpx-vp9 -cpu-used 8 -g 64 -c:a libopus'],
  ['MPEG-4 and MP3', 'a.avi', '-c:v mpeg4 -bf 2 -g 80 -c:a mp3'],
  ['a stream of H.264', 'a.ts', `${h264(50)} -c:a aac`],
  ['a stream of HEVC with open groups', 'a.ts', `${hevc} -c:a aac`],
  ['a camcorder: open groups', 'a.mts', `${h264(40, ':open_gop=1')} -c:a ac3`],
  ['key frames that come bit by bit', 'a.ts', `${h264(50, ':intra-refresh=1')} -c:a aac`],
  ['a television recording: MPEG-2', 'a.mpg', '-c:v mpeg2video -bf 2 -g 15 -c:a mp2'],
  ['old web videos', 'a.flv', `${h264(50)} -c:a aac`],
  ['Windows Media', 'a.wmv', '-c:v wmv2 -g 100 -c:a wmav2'],
];

for (const [what, name, options] of kinds) {
  test(`matches decoding from the first frame: ${path.extname(name)}, ${what}`, async (context) => {
    const file = path.join(await temporaryFolder(context), name);
    const pattern = `testsrc2=s=64x48:r=25:d=${seconds}`;
    const inputs = ['-f', 'lavfi', '-i', pattern, '-f', 'lavfi', '-i', `sine=d=${seconds}`];
    await ffmpeg([...inputs, '-pix_fmt', 'yuv420p', ...options.split(' '), '-threads', '1', file]);
    const reference = await allFrames(file);
    for (const start of [0.33, 4.37, 7.78]) {
      const clip = await decodeClip(file, { start, end: start + wanted.frames / wanted.framesPerSecond }, wanted);
      const found = Array.from({ length: wanted.frames }, (_, i) => frameAt(clip, i));
      assert.deepEqual(found, expected(reference, start), `from ${start} s on`);
      assert.ok(new Set(found).size > 2, 'it moves');
    }
  });
}

test('a seek must land at or before the start, and a frame is held over gaps above half a second', () => {
  const place = { stream: 0, first: 2, frames: 8 };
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
