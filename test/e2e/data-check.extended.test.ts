// `thaw data check` and training must find the same bad samples in generated videos, for every video task.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { CheckedData } from '@thaw/datasets/check-data.ts';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { fc } from '../support/fast-check.ts';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { thawOutput } from '../support/thaw-process.ts';

const videos = fc.record({
  seconds: fc.constantFrom(0.04, 0.3, 2, 5),
  container: fc.constantFrom('mp4', 'live.webm', 'ts'),
  damage: fc.constantFrom('none', 'none', 'overwritten', 'truncated'),
  /** The position of the damage, as a share of the file. */
  at: fc.integer({ min: 15, max: 90 }).map((percent) => percent / 100),
});

async function generated(folder: string, seed: number): Promise<Record<string, Buffer>> {
  const files: Record<string, Buffer> = {};
  for (const [i, { seconds, container, damage, at }] of fc.sample(videos, { seed, numRuns: 30 }).entries()) {
    const name = `${i}.${container}`;
    const codec =
      container === 'live.webm' ? ['-c:v', 'libvpx', '-live', '1'] : ['-c:v', 'libx264', '-movflags', '+faststart'];
    const filter = `noise=alls=30:allf=t:all_seed=${i}`;
    const whole = await smallVideo(folder, { name, seconds, filter, encoder: [...codec, '-g', '20'] });
    const position = Math.floor(at * whole.length);
    if (damage === 'overwritten') whole.fill(0xff, position, Math.min(whole.length, position + 300));
    files[name] = damage === 'truncated' ? whole.subarray(0, position) : whole;
  }
  return files;
}

const tasks = {
  videoClassification: { header: 'path,label', cells: (i: number) => (i % 2 ? 'run' : 'jump') },
  videoTagging: { header: 'path,labels', cells: (i: number) => (i % 2 ? 'run|jump' : 'jump') },
  actionDetection: { header: 'path,label,start,end,video_duration', cells: () => 'run,0,0.04,2' },
};

interface Case {
  readonly task: keyof typeof tasks;
  readonly seed: number;
  readonly data?: object;
  readonly input?: object;
  readonly isInBucket?: true;
}

const cases: readonly Case[] = [
  {
    task: 'videoClassification',
    seed: 1,
    data: { augment: [{ temporalCrop: {} }], views: 3, testViews: { clips: 2 } },
  },
  { task: 'videoClassification', seed: 2, input: { sampling: 'center' }, isInBucket: true },
  { task: 'videoTagging', seed: 3 },
  { task: 'actionDetection', seed: 4, isInBucket: true, input: { framesPerSecond: 4, windows: 4 } },
];

for (const { task, seed, data, input, isInBucket } of cases) {
  it(`the data check reports the same bad samples that training skips (${task}, seed ${seed})`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeTinyJob(folder);
    const files = await generated(await temporaryFolder(context), seed);
    const { header, cells } = tasks[task];
    const dataset = {
      ...files,
      'list.csv': [header, ...Object.keys(files).map((name, i) => `${name},${cells(i)}`)].join('\n'),
    };
    const env = isInBucket
      ? { AWS_ENDPOINT_URL: await smallBucket(context, dataset), AWS_EC2_METADATA_DISABLED: 'true' }
      : {};
    if (!isInBucket) await writeFiles(path.join(folder, 'clips'), dataset);
    const job = {
      task,
      model: { source: 'file:model', input: { preset: 'unit', frames: 4, ...input } },
      data: {
        source: isInBucket ? 's3://data/list.csv' : 'clips/list.csv',
        shards: 1,
        maxBadSamples: 1,
        split: { train: 0.4, validation: 0.3, test: 0.3 },
        ...data,
      },
      train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 3 }] } },
    };
    await writeFiles(folder, { 'job.yaml': JSON.stringify(job) });
    const thaw = (...args: string[]) => thawOutput(args, { cwd: folder, env });
    const { unreadable, warnings }: CheckedData = JSON.parse(await thaw('data', 'check', 'job.yaml', '--json'));
    assert.doesNotMatch(warnings.join(), /without the model/);
    await thaw('run', 'job.yaml', '--out', 'out', '--trainers', '1');
    const report = JSON.parse(await readFile(path.join(folder, 'out', 'report.json'), 'utf8'));
    const skipped = report.badSamples.listed.map(
      ({ split, id }: Record<string, string>) => `${split} ${id?.split(' ')[0]}`,
    );
    assert.deepEqual(unreadable.map(({ set, id }) => `${set} ${id}`).sort(), skipped.sort());
    assert.ok(skipped.length > 0 && skipped.length < 25, `${skipped.length} of 30 videos are bad`);
  });
}
