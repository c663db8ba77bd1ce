// Action detection in long videos through the CLI: training, testing and prediction.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { trainedBy } from '../support/determinism.ts';
import { ffmpeg } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { assertReportMatchesPredictions } from '../support/operating-point.ts';
import { runThaw } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

const videos = 10;
const seconds = 30;
/** A sample has 20 windows of 0.4 s, so each video yields several samples. */
const job = (train: Fields = {}): string =>
  aTinyJob({
    spec: {
      task: 'actionDetection',
      model: { input: { frames: 4, framesPerSecond: 10, windows: 20 }, head: undefined },
      data: { source: 'file:lights.csv', shards: 4 },
      train: {
        microBatch: 2,
        optimizer: { adam: { learningRate: 0.002 } },
        schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 20 }] },
        ...train,
      },
      output: { metric: 'momentMap' },
    },
  });

interface Light {
  readonly start: number;
  readonly end: number;
  readonly color: 'red' | 'blue';
}

/** The segments in which a light is on. Their times differ between videos. */
const lightsOf = (video: number): Light[] =>
  Array.from({ length: 4 }, (_, i) => {
    const start = 1.3 + 7 * i + ((3 * video + i) % 5) * 0.5;
    return { start, end: start + 1.6 + ((video + 2 * i) % 4) * 0.4, color: (video + i) % 2 === 0 ? 'red' : 'blue' };
  });

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label'];
  for (let video = 0; video < videos; video++) {
    const lights = lightsOf(video);
    const filters = lights.map(({ start, end, color }) => {
      return `drawbox=color=${color}:t=fill:enable='between(t,${start},${end})'`;
    });
    const gray = `color=gray:s=48x48:r=10:d=${seconds},${filters.join(',')}`;
    await ffmpeg(['-f', 'lavfi', '-i', gray, '-pix_fmt', 'yuv420p', path.join(folder, `${video}.mp4`)]);
    rows.push(...lights.map(({ start, end, color }) => `${video}.mp4,${start},${end.toFixed(2)},${color}`));
  }
  await writeFile(path.join(folder, 'lights.csv'), rows.join('\n'));
  await writeFile(path.join(folder, 'job.yaml'), job());
});

it('action detection learns a synthetic task, with bitwise identical weights for 1 and 3 trainers', async () => {
  const one = await trainedBy([1, 3], folder);
  const { momentMap } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((momentMap as number) > 0.6, `mAP ${momentMap}`);
});

it('the precision and recall in an action detection report agree with the output of `thaw predict`', () =>
  assertReportMatchesPredictions(folder, 'job.yaml', 'out-1'));

it('`thaw predict` returns the class, start and end time of each action in a video', async () => {
  const { stdout, said } = await runThaw(['predict', 'out-1', '0.mp4', '--json'], { cwd: folder });
  const { moments } = JSON.parse(stdout) as { moments: { class: string; start: number; end: number }[] };
  const lights = lightsOf(0);
  assert.equal(moments.length, lights.length, said);
  for (const [i, { start, end, color }] of lights.entries()) {
    const found = moments[i] as (typeof moments)[number];
    assert.equal(found.class, color);
    assert.ok(
      Math.abs(found.start - start) < 1 && Math.abs(found.end - end) < 1,
      `${JSON.stringify(found)}; ${start} to ${end}`,
    );
  }
});

it('an action detection job that unfreezes the backbone is rejected, suggesting video classification', async () => {
  const stages = [{ name: 'all', trainable: ['**'], epochs: 1 }];
  await writeFile(path.join(folder, 'thawed.yaml'), job({ schedule: { stages } }));
  const { status, stderr } = await runThaw(['validate', 'thawed.yaml'], { cwd: folder });
  assert.equal(status, 1);
  assert.match(stderr, /\[JobInvalid\].*stage "all" trains backbone\/.*window.*only the head.*videoClassification/);
});
