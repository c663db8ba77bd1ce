import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { smallVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { prepareJob } from './prepare-job.ts';

test('a video job can use an image model, with a head that pools the frames', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 1 } });
  const rows = ['path,label,split'];
  for (const [number, set] of ['train', 'validation', 'test'].entries()) {
    for (const [place, label] of ['slow', 'fast'].entries()) {
      const name = `${label}-${set}.mp4`;
      await smallVideo(folder, { name, seconds: 0.5 + 0.1 * number + 0.04 * place });
      rows.push(`${name},${label},${set}`);
    }
  }
  await writeFile(path.join(folder, 'clips.csv'), `${rows.join('\n')}\n`);
  const prepare = (frames: number, retention?: object) =>
    prepareJob({
      jobText: aTinyJob({
        spec: {
          task: 'videoClassification',
          retention,
          model: { input: { size: 24, frames } },
          trainers: { max: 1 },
          data: {
            source: 'file:clips.csv',
            split: { train: undefined, validation: undefined, test: undefined },
            shards: 2,
          },
        },
      }),
      fileName: 'job.yaml',
      baseDir: folder,
      cacheDirectory: path.join(os.tmpdir(), 'none'),
    });
  const { graph, weights, jobDigest } = await prepare(4);
  assert.deepEqual(inputShapeOf(graph), [4, 24, 24, 3]);
  assert.ok(
    graph.layers.some(({ path: layer, kind }) => layer.startsWith('head/') && kind === 'GlobalAveragePooling3D'),
  );
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    assert.deepEqual(weights.get(name)?.shape, shape, name);
  }
  assert.notEqual((await prepare(6)).jobDigest, jobDigest);
  await assert.rejects(prepare(4, { source: 'file:clips.csv' }), {
    code: 'NotSupported',
    message: /spec\.retention: .*image model.*video model/,
  });
});
