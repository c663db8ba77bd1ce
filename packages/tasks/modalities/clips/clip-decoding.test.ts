import assert from 'node:assert/strict';
import { test } from 'node:test';
import { smallVideo } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShells, decodingLimits } from '../ffmpeg/decoding-shells.ts';
import { ClipDecoding } from './clip-decoding.ts';
import { type BatchedSpan, nextClipBatch } from './decode-batch.ts';
import { decodeClip } from './decode-clip.ts';

test('small or low-bitrate videos share an ffmpeg process, and larger videos are decoded alone', async (context) => {
  const decoding = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  context.mock.method(decoding.clips, 'submit', ({ size }: BatchedSpan) =>
    Promise.reject(new Error(size === 'large' ? 'alone' : 'together')),
  );
  const wanted = { height: 8, width: 8, resize: 'squash', frames: 2, framesPerSecond: 2 } as const;
  const mebibyte = 2 ** 20;
  for (const [bytes, fileSeconds, message] of [
    [2 * mebibyte, undefined, 'together'],
    [2 * mebibyte + 1, undefined, 'alone'],
    [3 * mebibyte, 12, 'together'],
    [3 * mebibyte + 1, 12, 'alone'],
    [3 * mebibyte, 'unreadable', 'alone'],
  ] as const) {
    const video = { file: 'videos.tar', offset: 0, bytes };
    await assert.rejects(decodeClip(video, { start: 0, end: 1, fileSeconds }, wanted, decoding), { message });
  }
});

test('all pending clips of a video are decoded in the same batch', () => {
  const wanted = { height: 8, width: 8, resize: 'squash' } as const;
  const batchOf = (names: string, shells: number): string => {
    const waiting = [...names].map(
      (video): BatchedSpan => ({
        video,
        wanted,
        span: { first: 0, frames: 2, framesPerSecond: 2, stream: 0 },
        size: video === 'L' ? 'large' : /\d/.test(video) ? 'tiny' : 'small',
      }),
    );
    return nextClipBatch(waiting, shells)
      .map(({ video }) => video)
      .join('');
  };
  assert.deepEqual(
    [batchOf('abab', 1), batchOf('abab', 2), batchOf('LaL', 1), batchOf('aLa', 1), batchOf('abcdefghi', 1)],
    ['aabb', 'aa', 'LL', 'aa', 'abcdefg'],
  );
  assert.deepEqual([batchOf('0123456789', 4), batchOf('1a2L', 1), batchOf('a1b', 1)], ['0123456789', '12', 'ab']);
});

test('video durations are read in a batch, and a non-video file gets no duration', async (context) => {
  const folder = await temporaryFolder(context);
  const videos = [await smallVideo(folder, { name: 'a.mp4' }), await smallVideo(folder, { name: 'b.mp4', seconds: 1 })];
  const { headers } = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  const asked = [...videos, Buffer.from('no video')].map((video) => headers.submit(video));
  assert.deepEqual(
    (await Promise.all(asked)).map((header) => header?.seconds),
    [2, 1, undefined],
  );
});
