import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ffmpeg } from '../../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from '../../ffmpeg/decoding-shell.ts';
import type { Sample, SampleCopies } from '../../modality.ts';
import type { ClipAugmentation } from '../augment-clip.ts';
import { clipDecoding } from '../clip-decoding.ts';
import { openClipReader } from '../open-reader.ts';
import type { ClipSettings } from '../settings.ts';

const folder = await temporaryFolder({ after });
const crop = { kind: 'crop', area: [0.7, 1], aspect: [0.85, 1.18], isRelative: true } as const;
const usual = {
  height: 64,
  width: 64,
  resize: 'squash',
  sampling: 'dense',
  frames: 4,
  segments: 2,
  framesPerSecond: 4,
};

function aReader(changes: object = {}, augment: readonly ClipAugmentation[] = [{ kind: 'moment' }, crop]) {
  const reader = openClipReader({ settings: { ...usual, ...changes } as ClipSettings, augment });
  const copies = reader.copies as SampleCopies;
  return { reader, copies, copyOf: copies.make };
}

async function aVideo(name: string, filters: string, encoder = '-c:v libx264 -preset veryfast'): Promise<Sample> {
  const source = `testsrc2=s=192x108:r=15:d=4,gblur=sigma=6,hue=s=0.5:h=200*t,${filters}`;
  await ffmpeg(['-f', 'lavfi', '-i', source, ...encoder.split(' '), path.join(folder, name)]);
  return { bytes: path.join(folder, name) };
}

/** Compares the mean absolute and the mean signed difference, in levels of 255. */
function assertClose(found: Uint8Array, expected: Uint8Array, errorMax = 2.5): void {
  const meanOf = (of: (difference: number) => number) =>
    expected.reduce((sum, byte, i) => sum + of((found[i] as number) - byte), 0) / expected.length;
  const [error, bias] = [meanOf(Math.abs), meanOf(Number)];
  assert.ok(found.length === expected.length && error < errorMax && Math.abs(bias) < 0.6, `${error}, bias ${bias}`);
}

const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex').slice(0, 16);
const hlg = 'setparams=colorspace=bt2020nc:color_primaries=bt2020:color_trc=arib-std-b67';
const videos = {
  'BT.601': await aVideo('601.mp4', 'format=yuv420p'),
  'BT.709': await aVideo('709.mp4', 'format=yuv420p,setparams=colorspace=bt709'),
  'MPEG-TS': await aVideo('709.ts', 'format=yuv420p,setparams=colorspace=bt709'),
  'full-range': await aVideo('jpeg.avi', 'format=yuvj422p', '-c:v mjpeg'),
  '4:4:4': await aVideo('444.mkv', 'format=yuv444p'),
  RGB: await aVideo('rgb.mov', 'format=rgb24', '-c:v png'),
  gray: await aVideo('gray.mov', 'format=gray', '-c:v png'),
  '10-bit': await aVideo('ten.mp4', 'format=yuv420p10le'),
  HDR: await aVideo('hlg.mp4', `hue=s=0.5,format=yuv420p10le,${hlg}`),
  short: await aVideo('short.mp4', 'trim=end=0.3,format=yuv420p'),
  long: await aVideo('long.mp4', 'loop=15:60,setpts=N/15/TB,format=yuv420p'),
};
const plain = videos['BT.601'];
const large = await aVideo('large.mp4', 'fps=4,scale=1280:720,format=yuv420p');

for (const [name, sample] of Object.entries(videos)) {
  test(`the copy of a ${name} video has the frames and colors of the original`, async () => {
    const { reader, copies, copyOf } = aReader();
    assertClose(await copies.read(await copyOf(sample), null), await reader.read(sample, null), 1.6);
  });
}

for (const resize of ['squash', 'pad', 'crop']) {
  test(`with resize: ${resize}, a copy gives the same crops as the original`, async () => {
    const { isRelative: _, ...absolute } = crop;
    // Crops are rounded to even pixels, which would dominate at a small size.
    const { reader, copies, copyOf } = aReader({ resize, height: 448, width: 448 }, [
      resize === 'crop' ? absolute : crop,
    ]);
    const copy = await copyOf(large);
    for (const stream of [() => null, () => viewStream(1, 0, 'a')])
      assertClose(await copies.read(copy, stream()), await reader.read(large, stream()));
  });
}

test('a copy and its views have the same bytes in a batch, alone, and without SIMD instructions', async (context) => {
  const { reader, copies, copyOf } = aReader();
  const digests = () =>
    Promise.all(
      Object.values(videos).map(async (sample) => {
        const [copy, original] = await Promise.all([copyOf(sample), reader.read(sample, null)]);
        return [copy, original, await copies.read(copy, viewStream(1, 0, 'a'))].map(digestOf);
      }),
    );
  const batched = await digests();
  context.mock.method(Object.getPrototypeOf(clipDecoding.clips), 'submit', async () => null);
  const { run } = DecodingShell.prototype;
  context.mock.method(DecodingShell.prototype, 'run', function (this: DecodingShell, options: string[]) {
    return run.call(this, ['-cpuflags', '0', ...options.map((one) => one.replace('cpu-independent', 'asm=0:$&'))]);
  });
  assert.deepEqual(await digests(), batched);
});

test('the frames of a small video are not enlarged for its copy', async () => {
  const { reader, copies, copyOf } = aReader({ height: 448, width: 448 });
  const copy = Buffer.from(await copyOf(plain));
  const stream = path.join(folder, 'copy.h264');
  await writeFile(stream, copy.subarray(copy.indexOf('\n') + 1));
  await ffmpeg(['-i', stream, '-frames:v', '1', path.join(folder, 'frame.pgm')]);
  assert.match(await readFile(path.join(folder, 'frame.pgm'), 'latin1'), /^P5\n192 108\n/);
  assertClose(await copies.read(copy, null), await reader.read(plain, null));
});

test('noise fits in a copy at any size', async () => {
  const noise = await aVideo(
    'noise.mkv',
    "scale=448:448,trim=end=1,noise=alls=100:allf=t,lutyuv=y='255*gt(val,128)'",
    '-c:v ffvhuff',
  );
  for (const size of [9, 448]) {
    const { reader, copies, copyOf } = aReader({ height: size, width: size, frames: 2, segments: 1 });
    const copy = await copyOf(noise);
    assert.deepEqual([copy.length, (await copies.read(copy, null)).length], [copies.rowBytes, reader.rowBytes]);
  }
});

test('a time range that outlasts its video has a copy, and a file that is no video has none', async () => {
  const { reader, copies, copyOf } = aReader();
  for (const end of [4.3, 5, 30]) {
    const sample = { ...plain, timeRange: { start: 0.5, end } };
    assertClose(await copies.read(await copyOf(sample), null), await reader.read(sample, null));
  }
  const bytes = path.join(folder, 'page.mp4');
  await writeFile(bytes, '<html></html>');
  await assert.rejects(copyOf({ bytes }), BadSample);
});
