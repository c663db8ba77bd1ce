// The seek tests check that dropping these frames does not change a clip.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { ffmpeg, writeVideo } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { FrameSpan } from './sampling.ts';
import { dropFrameOptions } from './unneeded-frames.ts';

const h264 = (options: string): string[] => ['-c:v', 'libx264', '-x264-params', `scenecut=0:b-adapt=0:${options}`];

const centered = (first: number): FrameSpan[] => [{ first, frames: 8, framesPerSecond: 12.5, isTrimmed: true }];

async function unneeded(video: Uint8Array | string, first: number): Promise<number> {
  return (await dropFrameOptions(video, centered(first))).join().split('pos-').length - 1;
}

for (const [what, options, images] of [
  ['every B-frame', 'bframes=1', 25],
  ['two of three B-frames, keeping their reference frame', 'bframes=3:b-pyramid=normal', 24],
  ['no frames if there are no B-frames', 'bframes=0', 0],
  ['only frames since the last keyframe', 'bframes=1:keyint=40', 5],
] as const) {
  test(`to reach the start of a clip faster, the decoder skips ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    const file = await writeVideo(folder, { name: 'a.mp4', seconds: 4, encoder: h264(options) });
    assert.equal(await unneeded(file, 2.02), images);
    assert.equal(await unneeded(await readFile(file), 2.02), images);
    const said = (await dropFrameOptions(file, centered(2.02))).join(' ');
    assert.match(said, images === 0 ? /^$/ : /^-bsf:V:0 noise=drop='lt\(pts\*tb,2\.018000\)\*\(/);
    assert.equal(new Set(said.match(/pos-\d+/g)).size, images);
    const mixed = [...centered(2.02), { first: 2.02, frames: 4, framesPerSecond: 100 }];
    assert.deepEqual(await dropFrameOptions(file, mixed), [], 'the other span needs the frame before its start');
  });
}

test('the speedup of skipping frames before a clip is disabled for multi-track, fragmented and non-MP4 videos', async (context) => {
  const folder = await temporaryFolder(context);
  const file = await writeVideo(folder, { name: 'a.mp4', encoder: h264('bframes=1') });
  const made = async (name: string, options: readonly string[]): Promise<string> => {
    await ffmpeg(['-i', file, '-i', file, ...options, '-c', 'copy', path.join(folder, name)]);
    return path.join(folder, name);
  };
  const others = [
    await made('two-films.mp4', ['-map', '0', '-map', '1']),
    await made('in-fragments.mp4', ['-movflags', 'frag_keyframe+empty_moov']),
    await made('b.mkv', []),
    path.join(folder, 'missing.mp4'),
  ];
  for (const other of others) assert.equal(await unneeded(other, 1.9), 0, other);
});

test('working out which frames need no decoding does not throw on a corrupt MP4 index', async (context) => {
  const folder = await temporaryFolder(context);
  const encoder = [...h264('bframes=1'), '-movflags', '+faststart'];
  const whole = await readFile(await writeVideo(folder, { name: 'a.mp4', encoder }));
  for (let at = 4; at < 1200; at += 7) {
    const damaged = Buffer.from(whole);
    damaged[at] = (damaged[at] as number) ^ 0xff;
    assert.ok((await unneeded(damaged, 1.9)) >= 0);
    await dropFrameOptions(damaged, [{ first: 0, frames: 4, framesPerSecond: 2 }]);
  }
});
