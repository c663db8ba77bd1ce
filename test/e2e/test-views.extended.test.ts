// Multi-view testing of a video job that was first trained without test views.

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { packBytes } from '@thaw/common/features/pack.ts';
import type { PlanSummary } from '@thaw/plan/plan-summary.ts';
import type { Report } from '@thaw/results/report.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw, thawOutput } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });
/** The cache shared by single-trainer runs. Every other command starts with an empty cache. */
let cache = '';

/** The test set has two parts. */
const splits = { train: 16, validation: 8, test: 34 };
const colors = ['red', 'blue'];
const views = ['--set', 'data.testViews={clips: 2, crops: 3}'];

const job = (task: string, output: Fields): string =>
  aTinyJob({
    spec: {
      task,
      model: { input: { frames: 2, framesPerSecond: 10, segments: 1, resize: 'crop' } },
      // Some clips differ only outside the center crop.
      data: {
        source: 'file:videos.csv',
        split: { train: undefined, validation: undefined, test: undefined, official: true },
      },
      train: { microBatch: 2, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 4 }] } },
      output,
    },
  });

before(async () => {
  cache = await ownCache(path.join(folder, 'cache'));
  await writeTinyModel(path.join(folder, 'model'));
  const rows: string[] = [];
  for (const [split, count] of Object.entries(splits)) {
    await mkdir(path.join(folder, split));
    for (let i = 0; i < count; i++) {
      const [name, color] = [`${split}/${i}.mp4`, colors[i % 2]];
      const filter = `drawbox=x=${rows.length % 45}:w=${rows.length < 45 ? 12 : 18}:color=${color}:t=fill`;
      await writeVideo(folder, { name, size: '64x32', seconds: 1, filter });
      rows.push(`${name},${color},${split}`);
    }
  }
  await writeFile(path.join(folder, 'videos.csv'), ['path,label,split', ...rows].join('\n'));
  const tested = rows.slice(-splits.test).map((row) => row.replace(/,test$/, ''));
  await writeFile(path.join(folder, 'test.csv'), ['path,label', ...tested].join('\n'));
  await writeFile(path.join(folder, 'job.yaml'), job('videoClassification', { calibrate: 'temperature' }));
  await writeFile(path.join(folder, 'tags.yaml'), job('videoTagging', { metric: 'averagePrecision' }));
});

async function thaw(...args: readonly string[]): Promise<string> {
  const env = args.join(' ').includes('--trainers 1') ? { THAW_CACHE: cache } : {};
  return thawOutput(args, { cwd: folder, env });
}

const textOf = (...names: readonly string[]): Promise<string> => readFile(path.join(folder, ...names), 'utf8');

async function reportOf(file: string, out: string, ...args: readonly string[]): Promise<Report> {
  await thaw('run', file, '--out', out, ...args);
  return JSON.parse(await textOf(out, 'report.json')) as Report;
}

/** Asserts that `thaw evaluate` reproduces the report's test metrics, which include near-duplicates in an official split. */
async function assertEvaluateMatches(out: string, { test }: Report): Promise<void> {
  const { loss, accuracy, microF1, testViews } = JSON.parse(
    await thaw('evaluate', out, 'test.csv', '--include-seen', '--json'),
  );
  const reported = test as unknown as Readonly<Record<string, number>>;
  assert.deepEqual([accuracy, microF1], [reported.accuracy, reported.microF1]);
  assert.ok(Math.abs(loss - test.loss) < 1e-7, `${loss} and ${test.loss} agree to the last bit of a float32`);
  assert.deepEqual(testViews, { clips: 2, crops: 3 });
}

it('enabling multi-view testing changes the test metrics without retraining', async () => {
  const plain = await reportOf('job.yaml', 'plain', '--trainers', '1');
  const one = await reportOf('job.yaml', '1', '--trainers', '1', ...views);
  assert.deepEqual([one.stepsReused, one.weightsDigest], [plain.steps, plain.weightsDigest]);
  assert.deepEqual([plain.testViews, one.testViews], [undefined, { clips: 2, crops: 3 }]);
  assert.notEqual(one.test.loss, plain.test.loss);
  assert.notEqual(one.test.calibrated?.temperature, plain.test.calibrated?.temperature);
  assert.deepEqual((await reportOf('job.yaml', '3', '--trainers', '3', ...views)).test, one.test);
  for (const file of ['report.html', 'README.md'])
    assert.match(await textOf('1', file), /6 views \(2 clips x 3 crops\)/);
});

it("thaw evaluate and thaw predict apply the same test-time augmentation as the job's test evaluation", async () => {
  const report = JSON.parse(await textOf('1', 'report.json')) as Report;
  await assertEvaluateMatches('1', report);
  let loss = 0;
  for (const line of (await thaw('predict', '1', 'test', '--json')).trim().split('\n')) {
    const { file, probabilities } = JSON.parse(line);
    loss -= Math.log(probabilities[colors[Number.parseInt(path.basename(file), 10) % 2] as string]) / splits.test;
  }
  assert.ok(Math.abs(loss - (report.test.calibrated?.crossEntropyAfter as number)) < 1e-5, `${loss}`);
});

it('multi-label thresholds are tuned on the predictions averaged over all test views', async () => {
  await reportOf('tags.yaml', 'plain-tags', '--trainers', '1');
  await assertEvaluateMatches('tags', await reportOf('tags.yaml', 'tags', '--trainers', '1', ...views));
  assert.notEqual(await textOf('tags', 'thresholds.json'), await textOf('plain-tags', 'thresholds.json'));
});

it('thaw plan includes the time and cache size of multi-view testing', async () => {
  const planOf = async (...args: string[]) => JSON.parse(await thaw('plan', 'job.yaml', '--json', ...args));
  const [plain, viewed]: PlanSummary[] = [await planOf(), await planOf(...views)];
  const rows = 6 * (splits.validation + splits.test);
  const rowBytes = plain?.stages[0]?.boundaryBytesPerSample as number;
  assert.deepEqual([viewed?.testViews?.rows, viewed?.testViews?.cacheBytes], [rows, rows * rowBytes]);
  // The views replace the plain test samples.
  const addedBytes = (rows - splits.test) * packBytes({ rowBytes }, 1);
  assert.equal(viewed?.trainer.scratchBytes, (plain?.trainer.scratchBytes as number) + addedBytes);
  assert.ok((viewed?.seconds as number) > (plain?.seconds as number));
  const { said } = await runThaw(['plan', 'job.yaml', ...views, '--set', 'model.input.resize=pad'], { cwd: folder });
  assert.match(said, /data\.testViews\.crops: found 3, .*model\.input\.resize: crop/);
});
