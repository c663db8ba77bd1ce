import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { RemoteSample } from '@thaw/common/data/remote-files.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { ffmpeg } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { withHeaderCopy, withLocalCopy } from './local-copy.ts';

function aRemote(content: Buffer) {
  const counts = { bytes: 0, largest: 0 };
  const read = async ({ offset = 0, bytes = content.length }: RemoteSample): Promise<Buffer> => {
    counts.bytes += bytes;
    counts.largest = Math.max(counts.largest, bytes);
    return content.subarray(offset, offset + bytes);
  };
  return { read, counts };
}

it('a large file in a remote tar is downloaded in chunks to a temporary file', async () => {
  const tar = Buffer.alloc(40e6, 'abcdefg');
  const remote = aRemote(tar);
  const copy = await withLocalCopy(remote, { path: '0.tar', offset: 513, bytes: 39e6 }, async (file) => {
    assert.ok((await readFile(file)).equals(tar.subarray(513, 513 + 39e6)));
    return file;
  });
  assert.deepEqual([existsSync(copy), remote.counts.largest], [false, 2 ** 24]);
});

for (const [title, name, options, isPartial] of [
  ['an MP4 file with its index at the end', 'a.mp4', [], true],
  ['a QuickTime file with its index at the start', 'a.mov', ['-movflags', '+faststart'], true],
  ['a fragmented MP4 file', 'a.mp4', ['-movflags', 'frag_keyframe+empty_moov'], false],
  ['a WebM recording without a duration', 'a.mkv', ['-live', '1'], false],
] as const) {
  it(`the duration of ${title} on a server is read ${isPartial ? 'without its frames' : 'from a full copy'}`, async (context) => {
    const file = path.join(await temporaryFolder(context), name);
    const noise = ['-f', 'lavfi', '-i', 'color=gray:s=256x256:r=10:d=9,noise=alls=100:allf=t'];
    await ffmpeg([...noise, '-c:v', 'mjpeg', '-q:v', '1', ...options, file]);
    const content = await readFile(file);
    const remote = aRemote(content);
    const seconds = await withHeaderCopy(remote, { path: name, bytes: content.length }, async (copy) =>
      clipModality.secondsOf?.(copy),
    );
    assert.deepEqual([seconds, remote.counts.bytes < content.length / 2], [9, isPartial]);
  });
}
