// A clip is bad exactly if it needs a damaged frame, whatever ffmpeg reads ahead and whichever clips share its run.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShells, decodingLimits } from '../ffmpeg/decoding-shells.ts';
import { ClipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { decodeClip } from './decode-clip.ts';
import type { Packet } from './packet-scan.ts';

const decoding = new ClipDecoding(new DecodingShells(decodingLimits, 1));
const geometry = { height: 12, width: 16, resize: 'squash' } as const;
const center = { ...geometry, frames: 4, framesPerSecond: 10 } as const;
const uniform = { ...geometry, frames: 2, sampling: 'uniform', segments: 1 } as const;
/** Consecutive clips of 0.4 s. */
const ranges = Array.from({ length: 8 }, (_, i) => ({ start: 0.4 * i, end: 0.4 * (i + 1) }));

/** Four seconds with a keyframe every second. */
async function encode(context: TestContext, name: string, codec: string) {
  const file = path.join(await temporaryFolder(context), name);
  await ffmpeg([...`-f lavfi -i testsrc2=s=160x120:r=25:d=4 -g 25 ${codec} -threads 1`.split(' '), file]);
  const whole = await readFile(file);
  return { whole, packets: (await decoding.timelines.of(whole)).packets };
}

function packetAt(packets: readonly Packet[], frame: number): Packet {
  return packets.find(({ pts }) => Math.round(pts * 25) === frame) as Packet;
}

/** Returns each clip's bytes in hexadecimal, or the reason why it is bad. */
async function outcomesOf(video: Buffer, clip: ClipFrames, isBatched: boolean): Promise<string[]> {
  const outcomes: Promise<string>[] = [];
  for (const range of ranges) {
    const outcome = decodeClip(video, range, clip, decoding).then(
      (bytes) => Buffer.from(bytes).toString('hex'),
      (thrown) => (thrown instanceof BadSample ? `bad: ${thrown.message}` : Promise.reject(thrown)),
    );
    outcomes.push(outcome);
    if (!isBatched) await outcome;
  }
  return Promise.all(outcomes);
}

/** Marks each clip as bad (x), identical to that of the intact video (.), or different (?). */
async function verdictsOf(damaged: Buffer, whole: Buffer, clip: ClipFrames): Promise<string> {
  const [alone, intact] = [await outcomesOf(damaged, clip, false), await outcomesOf(whole, clip, true)];
  assert.deepEqual(await outcomesOf(damaged, clip, true), alone);
  return alone.map((one, i) => (one.startsWith('bad') ? 'x' : one === intact[i] ? '.' : '?')).join('');
}

const h264 = (bFrames: number): string => `-c:v libx264 -x264-params scenecut=0:b-adapt=0:bframes=${bFrames}`;

for (const [what, name, codec, frame, clip, verdicts] of [
  ['right after a clip', 'a.mp4', h264(0), 30, center, '...xx...'],
  ['in a keyframe', 'a.mp4', h264(0), 50, center, '.....xxx'],
  ['in the last frame of a GOP', 'a.mp4', h264(0), 49, center, '........'],
  ['in a B-frame that no clip shows', 'a.mp4', h264(1), 34, uniform, '........'],
  ['in a B-frame that one clip shows', 'a.mp4', h264(1), 32, uniform, '...x....'],
  ['in a frame that an earlier B-frame refers to', 'a.mp4', h264(3), 41, center, '...xx...'],
  ['in Matroska', 'a.mkv', h264(0), 30, center, '...xx...'],
] as const) {
  test(`video corruption ${what} invalidates only the clips that need the corrupt frame`, async (context) => {
    const { whole, packets } = await encode(context, name, codec);
    const start = packetAt(packets, frame).position + (name === 'a.mkv' ? 4 : 0);
    // An impossible length for the first NAL unit.
    const damaged = Buffer.from(whole).fill(0x7f, start, start + 4);
    assert.equal(await verdictsOf(damaged, whole, clip), verdicts);
  });
}

test('a lost MPEG-TS packet counts as corruption, even if the decoder does not notice it', async (context) => {
  const codec = '-c:v libx265 -preset ultrafast -x265-params log-level=none:bframes=0:open-gop=0:scenecut=0:qp=10';
  const { whole, packets } = await encode(context, 'a.ts', codec);
  const lost = packetAt(packets, 34).position + 188;
  const damaged = Buffer.concat([whole.subarray(0, lost), whole.subarray(lost + 188)]);
  assert.equal(await verdictsOf(damaged, whole, center), '...xx...');
});

test('a damaged Matroska block is reported as corruption, even though ffmpeg skips over it', async (context) => {
  const { whole, packets } = await encode(context, 'a.mkv', `${h264(0)} -cluster_time_limit 999`);
  const { position } = packetAt(packets, 55);
  // The demuxer resumes at the next cluster, which starts with the next keyframe.
  const damaged = Buffer.from(whole).fill(0, position - 3, position);
  assert.equal(await verdictsOf(damaged, whole, center), '.....xxx');
});

test('a damaged HEVC slice header is reported as corruption', async (context) => {
  const codec = '-c:v libx265 -preset ultrafast -x265-params log-level=none:bframes=0:open-gop=0:scenecut=0';
  const { whole, packets } = await encode(context, 'a.mp4', codec);
  const { position } = packetAt(packets, 30);
  // The slice header follows the NAL unit's length and header, and now names a missing parameter set.
  const damaged = Buffer.from(whole).fill(0x88, position + 6, position + 8);
  assert.equal(await verdictsOf(damaged, whole, center), '...xx...');
});

test('with error concealment on, clips near a corrupt video frame are decoded imperfectly instead of rejected', async (context) => {
  const { whole, packets } = await encode(context, 'a.mp4', h264(0));
  const { position } = packetAt(packets, 30);
  const damaged = Buffer.from(whole).fill(0x7f, position, position + 4);
  assert.equal(await verdictsOf(damaged, whole, { ...center, concealsDamage: true }), '...??...');
});
