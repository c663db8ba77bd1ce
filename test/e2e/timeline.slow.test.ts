// A classifier of red and blue clips of one second gets a recording that is red, then purple, then blue.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { runThaw, thawOutput } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });
const thaw = (...args: string[]) => thawOutput(args, { cwd: folder });
const read = (name: string) => readFile(path.join(folder, name), 'utf8');
const fill = (color: string, from = 0) => `drawbox=color=${color}:t=fill:enable='gte(t,${from})'`;

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label,split'];
  for (const [seed, split] of ['train', 'validation', 'test'].entries()) {
    for (const color of ['red', 'blue']) {
      const [name, filter] = [`${split}-${color}.mp4`, `${fill(color)},noise=alls=40:allf=t:all_seed=${seed}`];
      await writeVideo(folder, { name, rate: '8', seconds: 12, filter });
      for (let start = 0; start < 12; start++) rows.push(`${name},${start},${start + 1},${color},${split}`);
    }
  }
  await writeFile(path.join(folder, 'clips.csv'), rows.join('\n'));
  const filter = [fill('red'), fill('0x800080', 4), fill('blue', 8)].join();
  await writeVideo(folder, { name: 'recording.mp4', rate: '8', seconds: 12, filter });
  await writeVideo(folder, { name: 'purple.mp4', rate: '8', seconds: 1, filter: fill('0x800080') });
  await writeVideo(folder, { name: 'black.mp4', rate: '8', seconds: 1, filter: fill('black') });
  await writeVideo(folder, { name: 'cut.mp4', rate: '8', seconds: 6, filter: `${fill('red')},${fill('black', 2)}` });
  const spec = {
    task: 'videoClassification',
    model: { input: { frames: 2, sampling: 'uniform' }, head: [{ globalAveragePooling: {} }] },
    data: { source: 'file:clips.csv', split: undefined, shards: 2 },
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 12 }] } },
    output: { metric: 'loss' },
  };
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec }));
  await thaw('run', 'job.yaml', '--trainers', '1', '--out', 'out');
});

it("the model's threshold for unknown samples is in its folder, its report and its card", async () => {
  const { confidence } = JSON.parse(await read('out/model/thresholds.json'));
  const { unknown } = (await reportIn(folder, 'out')).test;
  assert.equal(unknown?.threshold, confidence);
  assert.match(await read('out/README.md'), new RegExp(`below ${confidence}.* ${unknown?.count} of the 24 test`));
});

it('a long recording gets a timeline without its unknown windows, in every output', async () => {
  const inputs = ['out', 'recording.mp4', 'purple.mp4'];
  const json = await thaw('predict', ...inputs, '--json', '--csv', 'found.csv', '--draw', 'drawn');
  const [recording, clip] = json
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    recording.moments.map((one: Record<string, unknown>) => [one.class, one.start, one.end]),
    [
      ['red', 0, 4],
      ['blue', 8, 12],
    ],
  );
  assert.deepEqual([recording.unknown, clip.unknown, clip.moments], [false, true, undefined]);
  assert.match(
    await read('found.csv'),
    /"unknown","moments"\n"recording.mp4",.*,false,"0.00-4.00 red\|8.00-12.00 blue"\n"purple.mp4",.*,true,\n$/,
  );
  assert.match(await read('drawn/moments.csv'), /recording.mp4",0,4,"red",.*\n.*recording.mp4",8,12,"blue",/);
  assert.match(await thaw('predict', ...inputs), /\npurple.mp4 .* unknown\n\nrecording.mp4\n +0:00.* to 0:04.* red /);
});

it("a table of predictions is read as a dataset without a warning about Thaw's own columns", async () => {
  const { stdout, stderr } = await runThaw(['evaluate', 'out', 'found.csv'], { cwd: folder });
  assert.match(stdout, /accuracy/);
  assert.doesNotMatch(stderr, /"unknown"|"moments"/);
});

it('a black video is unknown, and the black part of a recording stays empty', async () => {
  const [black, cut] = (await thaw('predict', 'out', 'black.mp4', 'cut.mp4', '--json'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    [black.unknown, cut.unknown, cut.moments.map(({ end }: { end: number }) => end)],
    [true, false, [2]],
  );
});
