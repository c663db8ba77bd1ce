import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { decodeClip } from '@thaw/tasks/modalities/clips/decode-clip.ts';
import { ffmpeg } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type FetchRange, partialRecording } from './partial-recording.ts';

const folder = await temporaryFolder({ after });
const x264 = '-c:v libx264 -preset veryfast -qp 14 -g 20';

async function aRecording(name: string, encoder: string) {
  const whole = path.join(folder, name);
  const inputs = ['testsrc2=s=64x64:r=10:d=120,noise=alls=30:allf=t', 'sine=r=8000:d=120'];
  await ffmpeg([...inputs.flatMap((input) => ['-f', 'lavfi', '-i', input]), ...encoder.split(' '), whole]);
  const bytes = await readFile(whole);
  const server = { share: 0, failure: null as Error | null };
  const open = (file: string) =>
    partialRecording(file, bytes.length, async (part, write) => {
      if (server.failure) throw server.failure;
      server.share += part.bytes / bytes.length;
      await write(bytes.subarray(part.offset, part.offset + part.bytes));
    });
  return { whole, server, open };
}

const encoders = {
  'H.264 with the index at the end': x264,
  'H.264 with open GOPs': `${x264} -x264-params open-gop=1:b-adapt=0 -movflags +faststart`,
  'H.264 with intra refresh': `${x264} -intra-refresh 1`,
  'H.264 in Matroska': `${x264} -x264-params open-gop=1 -c:a aac -f matroska`,
  'VP9 in WebM': '-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -lossless 1 -g 20 -cues_to_front 1 -f webm',
  HEVC: '-c:v libx265 -preset ultrafast -x265-params qp=10:keyint=20:log-level=none',
};

for (const [name, encoder] of Object.entries(encoders)) {
  test(`a time range of ${name} has the same frames from a fraction of the file`, async () => {
    const { whole, server, open } = await aRecording(`${name}.mp4`, encoder);
    for (const range of [
      { start: 0, end: 2 },
      { start: 39.9, end: 40.4 },
      { start: 60.3, end: 68 },
      { start: 117 },
      { start: 118, end: 125 },
    ]) {
      const file = `${whole}.${range.start}`;
      server.share = 0;
      await ((await open(file)) as FetchRange)(range);
      assert.ok(server.share < 0.3, `${server.share}`);
      for (const moment of [0, 0.5, 1]) {
        const wanted = {
          height: 32,
          width: 32,
          resize: 'squash',
          sampling: 'uniform',
          frames: 2,
          segments: 1,
          moment,
          // This forces a packet scan, which passes over the missing parts.
          concealsDamage: moment === 0.5,
        } as const;
        assert.deepEqual(await decodeClip(file, range, wanted), await decodeClip(whole, range, wanted));
      }
    }
  });
}

test('overlapping ranges download each byte once, and a failed part is downloaded again', async () => {
  const { whole, server, open } = await aRecording('all.mp4', x264);
  const fetchRange = (await open(`${whole}.parts`)) as FetchRange;
  await fetchRange({ start: 0, end: 1 });
  server.failure = new Error('outage');
  await assert.rejects(fetchRange({ start: 50, end: 52 }), server.failure);
  server.failure = null;
  await Promise.all(Array.from({ length: 60 }, (_, i) => fetchRange({ start: 2 * i, end: 2 * i + 3 })));
  assert.equal(server.share.toFixed(6), '1.000000');
  assert.deepEqual(await readFile(`${whole}.parts`), await readFile(whole));
});

test('streams and fragmented files are not downloaded in parts', async () => {
  for (const [name, encoder] of [
    ['live.mkv', `${x264} -live 1`],
    ['late.mkv', `${x264} -output_ts_offset 30`],
    ['a.ts', x264],
    ['fragments.mp4', `${x264} -movflags +frag_keyframe`],
  ] as const) {
    const { whole, open } = await aRecording(name, `${encoder} -t 5`);
    assert.equal(await open(`${whole}.parts`), null);
  }
});
