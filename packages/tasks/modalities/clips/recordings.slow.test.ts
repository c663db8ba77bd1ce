// Real recordings must give the same frames as a plain MP4 file of the same packets.

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { DecodingShells, decodingLimits } from '../ffmpeg/decoding-shells.ts';
import { ClipDecoding, clipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { clipModality } from './clips.ts';
import { decodeClip } from './decode-clip.ts';

const geometry = { height: 12, width: 16, resize: 'crop' } as const;
const center = { ...geometry, frames: 6, framesPerSecond: 10 } as const;
const uniform = { ...geometry, frames: 8, sampling: 'uniform', segments: 1 } as const;
const window = { area: 0.4, aspect: 1, left: 0.9, top: 0.9 };
/** The recordings last six seconds, and their parts are joined after two and four. */
const views: readonly (readonly [range: TimeRange, clip: ClipFrames])[] = [
  [{ start: 0, end: 0.6 }, center],
  [{ start: 1.71, end: 2.31 }, center],
  [{ start: 2.5, end: 3.1 }, center],
  [{ start: 5.5, end: 6.1 }, center],
  [{ start: 0, end: 6 }, uniform],
  [
    { start: 3.3, end: 5.9 },
    { ...uniform, window },
  ],
];

const source = (size = '64x48'): string => `-f lavfi -i testsrc2=s=${size}:r=25:d=6 -pix_fmt yuv420p`;
const h264 = '-c:v libx264 -preset veryfast -g 25 -sc_threshold 0 -threads 1';
const hevc = '-c:v libx265 -preset ultrafast -x265-params log-level=none:keyint=25:open-gop=1:pools=1';
const vp8 = '-c:v libvpx -deadline realtime -g 25 -keyint_min 25';
const mpeg2 = '-c:v mpeg2video -bf 2 -g 12 -flags +cgop -sc_threshold 1e9 -force_key_frames 2,4';

async function write(folder: string, name: string, options: string): Promise<string> {
  await ffmpeg([...options.split(' '), path.join(folder, name)]);
  return path.join(folder, name);
}

function clipsOf(file: string | Uint8Array, decoding = clipDecoding): Promise<Buffer[]> {
  return Promise.all(views.map(async ([range, clip]) => Buffer.from(await decodeClip(file, range, clip, decoding))));
}

async function assertSameVideo(file: string, plain: string): Promise<void> {
  const seconds = await clipDecoding.fileSeconds(file);
  assert.ok(Math.abs(Number(seconds) - 6) < 0.25, `lasts ${seconds} s`);
  const [found, expected] = [await clipsOf(file), await clipsOf(plain)];
  const different = views.filter((_, i) => !found[i]?.equals(expected[i] as Buffer));
  assert.deepEqual(different, []);
}

for (const [what, codec, name, options] of [
  ['a browser recording', vp8, 'a.webm', '-live 1'],
  ['live Matroska', h264, 'a.mkv', '-live 1'],
  ['Matroska that starts late', h264, 'a.mkv', '-output_ts_offset 100'],
  ['fragmented MP4', h264, 'a.mp4', '-movflags frag_keyframe+empty_moov'],
  ['a late fragment of MP4', h264, 'a.mp4', '-movflags frag_keyframe+empty_moov+frag_discont -output_ts_offset 100'],
  ['FLV that starts late', h264, 'a.flv', '-output_ts_offset 100'],
  ['MPEG-TS whose clock wraps', h264, 'a.ts', '-output_ts_offset 95440'],
  ['a camcorder file', h264, 'a.m2ts', '-map 0'],
  ['a broadcast file', mpeg2, 'a.mxf', '-map 0'],
  ['raw H.264', h264, 'a.h264', '-map 0'],
  ['raw HEVC with open GOPs', hevc, 'a.hevc', '-map 0'],
  ['raw Motion JPEG', '-c:v mjpeg', 'a.mjpeg', '-map 0'],
  ['raw MPEG-2', mpeg2, 'a.m2v', '-map 0'],
] as const) {
  test(`${what} decodes to the same frames as an ordinary MP4 or MKV copy of the video`, async (context) => {
    const folder = await temporaryFolder(context);
    const plain = await write(folder, codec === vp8 ? 'plain.mkv' : 'plain.mp4', `${source()} ${codec}`);
    assert.ok(clipModality.extensions.has(path.extname(name)));
    await assertSameVideo(await write(folder, name, `-i ${plain} -c copy ${options}`), plain);
  });
}

for (const [what, codec, extension, offsets] of [
  ['MPEG-TS segments with continuous timestamps', h264, 'ts', [10, 12, 14]],
  ['MPEG-TS segments whose timestamps restart', h264, 'ts', [0, 0, 0]],
  ['MPEG-TS segments whose timestamps jump', h264, 'ts', [5000, 9000, 20]],
  ['camcorder files', h264, 'm2ts', [0, 0, 0]],
  ['DVD files', mpeg2, 'vob', [0, 0, 500]],
  ['browser recordings', vp8, 'webm', [0, 0, 0]],
] as const) {
  test(`concatenated ${what} decode to the same frames as the original, unsplit video`, async (context) => {
    const folder = await temporaryFolder(context);
    const plain = await write(folder, codec === vp8 ? 'plain.mkv' : 'plain.mp4', `${source()} ${codec}`);
    const cut = `-f segment -segment_times 1.99,3.99 -reset_timestamps 1 -avoid_negative_ts disabled`;
    await write(folder, `part%d${path.extname(plain)}`, `-i ${plain} -c copy ${cut}`);
    const parts = (await readdir(folder)).filter((name) => name.startsWith('part')).sort();
    const segments: Buffer[] = [];
    for (const [i, part] of parts.entries()) {
      const options = `-c copy -output_ts_offset ${offsets[i]}${codec === vp8 ? ' -live 1' : ''}`;
      segments.push(await readFile(await write(folder, `one.${extension}`, `-i ${folder}/${part} ${options}`)));
    }
    const joined = path.join(folder, `joined.${extension}`);
    await writeFile(joined, Buffer.concat(segments));
    await assertSameVideo(joined, plain);
    // The same bytes in memory and inside an archive.
    const [bytes, archive] = [await readFile(joined), path.join(folder, 'a.tar')];
    await writeFile(archive, Buffer.concat([Buffer.alloc(512), bytes, bytes]));
    const [range, clip] = [{ start: 3.5, end: 6 }, uniform];
    const expected = await decodeClip(plain, range, clip);
    assert.deepEqual(await decodeClip(bytes, range, clip), expected);
    assert.deepEqual(await decodeClip({ file: archive, offset: 512, bytes: bytes.length }, range, clip), expected);
  });
}

/** Returns a video with three resolutions and orientations, and a video of six seconds in each of them. */
async function changingVideo(folder: string, codec: string, extension: string) {
  const steady: string[] = [];
  const list: string[] = [];
  for (const [i, size] of ['128x96', '48x80', '160x64'].entries()) {
    steady.push(await write(folder, `steady${i}.${extension}`, `${source(size)} ${codec}`));
    const cut = '-f segment -segment_times 1.99,3.99 -reset_timestamps 1';
    await write(folder, `part${i}-%d.${extension}`, `-i ${steady[i]} -c copy ${cut}`);
    list.push(`file part${i}-${i}.${extension}\nduration 2\n`);
  }
  await writeFile(path.join(folder, 'list'), list.join(''));
  return { steady, changing: await write(folder, `changing.${extension}`, `-f concat -i ${folder}/list -c copy`) };
}

for (const [codec, extension] of [
  [vp8, 'webm'],
  [`${h264} -bf 0`, 'mp4'],
  [`${h264} -bf 0`, 'ts'],
] as const) {
  test(`a video that changes resolution midway decodes to the expected frames: ${extension}`, async (context) => {
    const { steady, changing } = await changingVideo(await temporaryFolder(context), codec, extension);
    const found = await clipsOf(changing);
    const references = await Promise.all(steady.map((file) => clipsOf(file)));
    const frameBytes = geometry.height * geometry.width * 3;
    const partsOf = (clip: Buffer, view: number): string =>
      Array.from({ length: clip.length / frameBytes }, (_, i) => {
        const frameOf = (of?: Buffer) => of?.toString('hex', i * frameBytes, (i + 1) * frameBytes);
        return references.findIndex((clips) => frameOf(clips[view]) === frameOf(clip));
      }).join('');
    assert.deepEqual(found.map(partsOf), ['000000', '000111', '111111', '222222', '00011222', '11222222']);
  });
}

test('batch decoding of videos that change resolution midway never times out', async (context) => {
  const { changing } = await changingVideo(await temporaryFolder(context), vp8, 'webm');
  const bytes = await readFile(changing);
  const run = context.mock.method(DecodingShell.prototype, 'run');
  const decoding = new ClipDecoding(new DecodingShells(decodingLimits, 1));
  const clips = new Set<string>();
  for (let i = 0; i < 20; i++) {
    const copies = [Buffer.from(bytes), Buffer.from(bytes)];
    for (const clip of await Promise.all(
      copies.map((copy) => decodeClip(copy, { start: 1, end: 3 }, center, decoding)),
    ))
      clips.add(Buffer.from(clip).toString('hex'));
  }
  assert.equal(clips.size, 1);
  assert.equal(run.mock.calls.filter(({ arguments: [options] }) => options.includes('video:1')).length, 20);
  // A batch that times out is retried without an error, so every run is checked.
  await Promise.all(run.mock.calls.map(({ result }) => result));
});
