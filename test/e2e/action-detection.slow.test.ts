// A network that finds when something happens in long videos, as a user trains, tests and asks it.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import type { Report } from '@thaw/common/results/report.ts';
import { ffmpeg } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { runThaw } from '../support/thaw-process.ts';

const endings: (() => Promise<void>)[] = [];
let folder = '';

const videos = 10;
const seconds = 30;
/** Windows last 0.4 s, and a sample has 20 of them, so that each video has several. */
const job = (train: Fields = {}): string =>
  aTinyJob({
    spec: {
      task: 'actionDetection',
      model: { input: { frames: 4, framesPerSecond: 10, windows: 20 }, head: undefined },
      data: { source: 'file:lights.csv', shards: 4 },
      train: {
        microBatch: 2,
        optimizer: { adam: { learningRate: 0.002 } },
        schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 40 }] },
        ...train,
      },
      output: { metric: 'momentMap' },
    },
  });

interface Light {
  readonly start: number;
  readonly end: number;
  readonly colour: 'red' | 'blue';
}

/** Lights that go on in a video, at times of its own. */
const lightsOf = (video: number): Light[] =>
  Array.from({ length: 4 }, (_, i) => {
    const start = 1.3 + 7 * i + ((3 * video + i) % 5) * 0.5;
    return { start, end: start + 1.6 + ((video + 2 * i) % 4) * 0.4, colour: (video + i) % 2 === 0 ? 'red' : 'blue' };
  });

before(async () => {
  folder = await temporaryFolder({ after: (ending) => endings.push(ending) });
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label'];
  for (let video = 0; video < videos; video++) {
    const lights = lightsOf(video);
    const filters = lights.map(({ start, end, colour }) => {
      return `drawbox=color=${colour}:t=fill:enable='between(t,${start},${end})'`;
    });
    const grey = `color=gray:s=48x48:r=10:d=${seconds},${filters.join(',')}`;
    await ffmpeg(['-f', 'lavfi', '-i', grey, '-pix_fmt', 'yuv420p', path.join(folder, `${video}.mp4`)]);
    rows.push(...lights.map(({ start, end, colour }) => `${video}.mp4,${start},${end.toFixed(2)},${colour}`));
  }
  await writeFile(path.join(folder, 'lights.csv'), rows.join('\n'));
  await writeFile(path.join(folder, 'job.yaml'), job());
});
after(async () => {
  for (const ending of endings) await ending();
});

it('finds when lights go on, to the same bits with one trainer and with three', async () => {
  const reports: Report[] = [];
  for (const trainers of ['1', '3']) {
    const args = ['run', 'job.yaml', '--trainers', trainers, '--out', trainers];
    const { status, said } = await runThaw(args, { cwd: folder });
    assert.equal(status, 0, said);
    reports.push(JSON.parse(await readFile(path.join(folder, trainers, 'report.json'), 'utf8')) as Report);
  }
  const [one, three] = reports as [Report, Report];
  assert.equal(one.weightsDigest, three.weightsDigest);
  const { momentMap } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((momentMap as number) > 0.6, `mAP ${momentMap}`);
});

it('names the moments of a video with their times', async () => {
  const { stdout, said } = await runThaw(['predict', '1', '0.mp4', '--json'], { cwd: folder });
  const { moments } = JSON.parse(stdout) as { moments: { class: string; start: number; end: number }[] };
  const lights = lightsOf(0);
  assert.equal(moments.length, lights.length, said);
  for (const [i, { start, end, colour }] of lights.entries()) {
    const found = moments[i] as (typeof moments)[number];
    assert.equal(found.class, colour);
    assert.ok(
      Math.abs(found.start - start) < 1 && Math.abs(found.end - end) < 1,
      `${JSON.stringify(found)}; ${start} to ${end}`,
    );
  }
});

it('refuses to thaw what sees single windows, and says what to do instead', async () => {
  const stages = [{ name: 'all', trainable: ['**'], epochs: 1 }];
  await writeFile(path.join(folder, 'thawed.yaml'), job({ schedule: { stages } }));
  const { status, stderr } = await runThaw(['validate', 'thawed.yaml'], { cwd: folder });
  assert.equal(status, 1);
  assert.match(stderr, /stage "all" trains backbone\/.*, which sees one window at a time; expected the head alone/);
});
