import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bucketJob } from '../../remote/testing/bucket-job.ts';
import { smallBucket } from '../../remote/testing/small-bucket.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, guessFiles, labelsByFile, mediaFiles, range } from '../../testing/media-files.ts';

/** GIFs of one pixel. Each ends with its name, so that none is a duplicate. */
function gifs(frames: number, files: readonly string[]): Record<string, Buffer> {
  const frame = '21f904000a0000002c0000000001000100000202440100';
  const image = Buffer.from(`47494638396101000100800000000000ffffff${frame.repeat(frames)}3b`, 'hex');
  return Object.fromEntries(files.map((file) => [file, Buffer.concat([image, Buffer.from(file)])]));
}

const task = 'videoClassification';
const named = (ending: string) => range(20).map((i) => `${i % 2 ? 'wave' : 'clap'}/v${i}${ending}`);

test('animated GIFs in class folders are clips, unlike still ones and previews', async (context) => {
  const previews = ['wave/v1.gif', 'wave/v3.mp4.gif', 'wave/v5_preview.gif', 'wave/previews/v7.gif'];
  const files = {
    ...mediaFiles(named('.mp4')),
    ...gifs(2, ['wave/own.GIF', ...previews]),
    ...gifs(1, ['clap/logo.gif']),
  };
  const endpoint = await smallBucket(context, files);
  const { manifest } = await (await bucketJob(context, endpoint, { task })).index();
  assert.deepEqual(Object.keys(labelsByFile(manifest)).sort(), [...named('.mp4'), 'wave/own.GIF'].sort());
});

test('class folders of GIFs suggest a video task only if the GIFs are animated', async (context) => {
  assert.equal((await guessFiles(context, gifs(2, named('.gif')))).task, task);
  assert.equal((await guessFiles(context, gifs(1, named('.gif')))).task, 'imageClassification');
});

test("a table's id names a GIF only if it names no video", async (context) => {
  for (const folder of ['', 'clips/']) {
    const videos = range(19).map((i) => `${folder}v${i}.mp4`);
    const { manifest } = await indexFiles(context, task, {
      'labels.csv': csv(
        'path,label',
        range(20).map((i) => [`v${i}`, i % 2]),
      ),
      ...mediaFiles(videos),
      ...gifs(2, [`${folder}v0.gif`, `${folder}v19.gif`]),
    });
    assert.deepEqual(Object.keys(labelsByFile(manifest)).sort(), [...videos, `${folder}v19.gif`].sort());
  }
});
