// Dozens of tiny videos share an ffmpeg run. No clip, copy or view may depend on the other videos of its run.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { BadSample, DecoderLimitExceeded } from '@thaw/common/errors/bad-sample.ts';
import pMap from 'p-map';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { decodingShells } from '../ffmpeg/decoding-shells.ts';
import { inputPlaceholder, logOptions } from '../ffmpeg/ffmpeg-cli.ts';
import type { RowReader, Sample, SampleCopies } from '../modality.ts';
import { openClipReader } from './open-reader.ts';
import type { ClipSettings } from './settings.ts';

const folder = await temporaryFolder({ after });
const x264 = '-c:v libx264 -preset veryfast -x264-params cpu-independent=1';

async function aVideo(name: string, { size = '48x48', seconds = 1, filters = 'format=yuv420p', encoder = x264 } = {}) {
  const [file, source] = [path.join(folder, name), `testsrc2=s=${size}:r=12:d=${seconds},${filters}`];
  await ffmpeg(['-f', 'lavfi', '-i', source, '-threads', '1', ...encoder.split(' '), file]);
  return file;
}

async function rotated(file: string, degrees: number): Promise<string> {
  const target = path.join(folder, `rotated${degrees}.mp4`);
  await ffmpeg(['-display_rotation', String(degrees), '-i', file, '-c', 'copy', target]);
  return target;
}

const [square, wide] = [await aVideo('square.mp4'), await aVideo('wide.mp4', { size: '96x54', seconds: 3 })];
const [squareBytes, wideBytes] = [await readFile(square), await readFile(wide)];
await writeFile(path.join(folder, 'archive'), [wideBytes, squareBytes, wideBytes]);
const hlg = 'format=yuv420p10le,setparams=colorspace=bt2020nc:color_primaries=bt2020:color_trc=arib-std-b67';

/** The encoder of these gives the same file on every x64 CPU. */
const pinned: Sample[] = [
  ...[square, wide, await rotated(wide, 90), await rotated(square, 180)].map((bytes) => ({ bytes })),
  { bytes: wide, timeRange: { start: 1.5, end: 2.5 } },
  { bytes: { file: path.join(folder, 'archive'), offset: wideBytes.length, bytes: squareBytes.length } },
];
const others: Sample[] = [
  await aVideo('709.mp4', { filters: 'format=yuv420p,setparams=colorspace=bt709:range=pc,setsar=4/3' }),
  await aVideo('444.mp4', { size: '40x64', filters: 'format=yuv444p' }),
  await aVideo('hdr.mp4', { filters: hlg }),
  await aVideo('hevc.mp4', { size: '64x64', encoder: '-c:v libx265 -x265-params log-level=none' }),
  await aVideo('vp9.mp4', { encoder: '-c:v libvpx-vp9' }),
  await aVideo('mpeg4.mp4', { seconds: 0.5, encoder: '-c:v mpeg4' }),
  await aVideo('rgb.mov', { filters: 'format=rgb24', encoder: '-c:v png' }),
  await aVideo('fragments.mp4', { encoder: `${x264} -movflags frag_keyframe+empty_moov` }),
  await aVideo('vp8.webm', { encoder: '-c:v libvpx' }),
  await aVideo('stream.ts'),
  await aVideo('larger.mp4', { size: '320x180' }),
].map((bytes) => ({ bytes }));
const mediaStart = squareBytes.indexOf('mdat');
const corrupt: Sample[] = [
  Buffer.from(squareBytes).fill(0xa5, mediaStart + 900, squareBytes.indexOf('moov') - 4),
  squareBytes.subarray(0, mediaStart + 900),
  Buffer.from('no video'),
].map((bytes) => ({ bytes }));

const dense = {
  height: 32,
  width: 32,
  resize: 'squash',
  sampling: 'dense',
  frames: 8,
  segments: 1,
  framesPerSecond: 4,
};

function aReader(changes: object = {}): RowReader {
  const crop = { kind: 'crop', area: [0.85, 1], aspect: [0.85, 1.18], isRelative: true } as const;
  return openClipReader({ settings: { ...dense, ...changes } as ClipSettings, augment: [{ kind: 'moment' }, crop] });
}

const digestOf = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex').slice(0, 16);
const orBad = (thrown: unknown) => (thrown instanceof BadSample ? null : Promise.reject(thrown));

/** For each sample, the digests of its clip, its copy, and a plain and an augmented view of that. */
async function digestsOf(reader: RowReader, samples: readonly Sample[], concurrency: number): Promise<string[]> {
  const each = <T>(work: (i: number) => Promise<T> | T) => pMap(samples.keys(), work, { concurrency });
  const clips = await each((i) => reader.read(samples[i] as Sample, null).catch(orBad));
  const copies = await each((i) => reader.copies?.make(samples[i] as Sample).catch(orBad));
  const viewsOf = (isAugmented: boolean) =>
    each((i) => copies[i] && reader.copies?.read(copies[i], isAugmented ? viewStream(1, 1, `${i}`) : null));
  const results = [clips, copies, await viewsOf(false), await viewsOf(true)];
  return samples.map((_, i) => results.map((all) => (all[i] ? digestOf(all[i]) : 'none')).join());
}

for (const [name, changes, expected] of [
  ['squashed', {}, 'cb8d6c7cd9ce0d26'],
  ['cropped in two segments', { resize: 'crop', segments: 2, frames: 4 }, '622020da5ec47cfd'],
  ['padded and uniform', { resize: 'pad', sampling: 'uniform', framesPerSecond: undefined }, '0bd2e4b956c2fa2f'],
  ['from the center', { sampling: undefined, segments: undefined, frames: 4 }, 'decbc98bb545b8a8'],
] as const) {
  test(`clips that are ${name} have the same bytes alone and among other codecs, sizes and corrupt files`, async () => {
    const [reader, readable] = [aReader(changes), [...pinned, ...others]];
    const alone = await digestsOf(reader, [...readable, ...corrupt], 1);
    assert.deepEqual(
      alone.map((digests) => digests.startsWith('none')),
      [...readable.map(() => false), ...corrupt.map(() => true)],
    );
    assert.deepEqual(await digestsOf(reader, [...readable, ...corrupt], 64), alone);
    // A corrupt file makes its whole run fall back, so only this checks the shared run.
    assert.deepEqual(await digestsOf(reader, readable, 64), alone.slice(0, readable.length));
    // Other bytes would change the weights of existing jobs.
    if (process.arch === 'x64') assert.equal(digestOf(alone.slice(0, pinned.length).join()), expected);
  });
}

/** Distinct buffers do not share a decoder. */
const manyClips = (count: number): Sample[] =>
  Array.from({ length: count }, () => ({ bytes: Buffer.from(squareBytes) }));

test('the copies of 64 tiny clips take two runs to decode and two to encode', async (context) => {
  const run = context.mock.method(DecodingShell.prototype, 'run');
  await Promise.all(manyClips(64).map((aReader().copies as SampleCopies).make));
  assert.equal(run.mock.callCount(), 4);
});

/** Makes every run that reads the video fail. */
function failOn(context: TestContext, video: Uint8Array, error: Error): void {
  const { packInputs, setInputs, run } = DecodingShell.prototype;
  const inputs = new Map<DecodingShell, readonly unknown[]>();
  context.mock.method(DecodingShell.prototype, 'packInputs', function (this: DecodingShell, videos: Uint8Array[]) {
    inputs.set(this, videos);
    return packInputs.call(this, videos);
  });
  context.mock.method(DecodingShell.prototype, 'setInputs', function (this: DecodingShell, ...videos: Uint8Array[]) {
    inputs.set(this, videos);
    return setInputs.apply(this, videos);
  });
  context.mock.method(DecodingShell.prototype, 'run', function (this: DecodingShell, ...args: Parameters<typeof run>) {
    return inputs.get(this)?.includes(video) ? Promise.reject(error) : run.apply(this, args);
  });
}

for (const [verb, error] of [
  ['crashes', new BadSample('the decoder crashed')],
  ['hangs', new DecoderLimitExceeded('the decoder timed out')],
] as const) {
  test(`a clip on which the decoder ${verb} is the only bad sample of its run`, async (context) => {
    const [reader, samples] = [aReader(), manyClips(12)];
    const expected = await digestsOf(reader, samples, 64);
    failOn(context, samples[5]?.bytes as Uint8Array, error);
    assert.deepEqual(await digestsOf(reader, samples, 64), expected.with(5, 'none,none,none,none'));
  });
}

test('a packed input cannot open another file', async () => {
  await decodingShells.use(async (shell) => {
    const isDecoded = async (video: Uint8Array): Promise<boolean> => {
      await shell.packInputs([video]);
      return (await shell.run([...logOptions, ...inputPlaceholder(), '-f', 'null', '-'])).succeeded;
    };
    const playlist = `#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\nfile:${folder}/stream.ts\n#EXT-X-ENDLIST\n`;
    await shell.setOwnInputs([[squareBytes]]);
    for (const text of ['ffconcat version 1.0\nfile video0\n', playlist])
      assert.equal(await isDecoded(Buffer.from(text)), false);
    assert.equal(await isDecoded(squareBytes), true);
  });
});
