// Multi-label classification through the CLI: training and prediction.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Report } from '@thaw/results/report.ts';
import { trainedBy } from '../support/determinism.ts';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { spotColors, writeSpots } from '../support/fixtures/spots.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { textClassChanges, writeTinyTexts } from '../support/fixtures/tiny-texts.ts';
import { jsonLines } from '../support/json-lines.ts';
import { runThaw, thawOutput } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

const job = (changes: Fields = {}): string =>
  aTinyJob({
    spec: {
      task: 'imageTagging',
      data: { source: 'file:spots.csv', shards: 4 },
      train: {
        microBatch: 2,
        schedule: { stages: [{ name: 'all', trainable: ['**'], epochs: 12, learningRate: 0.005 }] },
        ...changes,
      },
      output: { metric: 'averagePrecision' },
    },
  });

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  await writeSpots(folder);
  await writeFile(path.join(folder, 'job.yaml'), job());
});

async function readJson<T>(...names: readonly string[]): Promise<T> {
  return JSON.parse(await readFile(path.join(folder, ...names), 'utf8')) as T;
}

it('multi-label image tagging learns a synthetic task, with bitwise identical weights for 1 and 3 trainers', async () => {
  const one = await trainedBy([1, 3], folder);
  assert.deepEqual(await readJson('out-1', 'thresholds.json'), await readJson('out-3', 'thresholds.json'));
  const { averagePrecision, microF1 } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((averagePrecision as number) > 0.9, `mean average precision ${averagePrecision}, micro-F1 ${microF1}`);
});

it('`thaw predict` and `thaw evaluate` apply the same per-label thresholds to a multi-label model', async () => {
  const { thresholds } = await readJson<{ readonly thresholds: Readonly<Record<string, number>> }>(
    'out-1/thresholds.json',
  );
  const { stdout } = await runThaw(['predict', 'out-1', 'spots', '--json'], { cwd: folder });
  const predictions = jsonLines<{
    readonly file: string;
    readonly labels: readonly string[];
    readonly probabilities: Readonly<Record<string, number>>;
  }>(stdout);
  const csv = await readFile(path.join(folder, 'spots.csv'), 'utf8');
  let [correct, predicted, support] = [0, 0, 0];
  for (const { file, labels, probabilities } of predictions) {
    const above = spotColors.filter((one) => (probabilities[one] ?? 0) >= (thresholds[one] ?? 1));
    assert.deepEqual([...labels].sort(), [...above].sort());
    const truth = new RegExp(`${path.basename(file)},(.*)`).exec(csv)?.[1]?.split('|').filter(Boolean) ?? [];
    correct += labels.filter((one) => truth.includes(one)).length;
    predicted += labels.length;
    support += truth.length;
  }
  const evaluated = await runThaw(['evaluate', 'out-1', 'spots.csv', '--include-seen', '--json'], { cwd: folder });
  const { microF1, count } = JSON.parse(evaluated.stdout) as { readonly microF1: number; readonly count: number };
  assert.deepEqual([count, microF1], [predictions.length, (2 * correct) / (predicted + support)]);
});

it('multi-label text tagging trains from a CSV file with one column per label', async () => {
  await writeTinyTexts(folder);
  const stream = keyedStream(5, 'probe', 'tags');
  const rows = Array.from({ length: 80 }, () => {
    const [small, large, digits] = ['abcde', 'ABCDE', '12345'].map((from) => {
      return Array.from({ length: 4 }, () => from[stream.below(from.length)]).join('');
    });
    const [hasLarge, hasDigits] = [stream.uniform() < 0.5, stream.uniform() < 0.5];
    return `${small} ${hasLarge ? large : small} ${hasDigits ? digits : small},${Number(hasLarge)},${Number(hasDigits)}`;
  });
  await writeFile(path.join(folder, 'texts.csv'), ['text,capitals,digits', ...rows].join('\n'));
  const train = {
    microBatch: 2,
    optimizer: { adam: { learningRate: 0.01 } },
    schedule: { stages: [{ name: 'all', trainable: ['head/**', 'last(2)'], epochs: 15 }] },
  };
  const changes = { ...textClassChanges, task: 'textTagging', data: { source: 'file:texts.csv' }, train };
  await writeFile(path.join(folder, 'texts.yaml'), aTinyJob({ spec: changes }));
  await thawOutput(['run', 'texts.yaml', '--out', 'texts-out'], { cwd: folder });
  const one = await readJson<Report>('texts-out', 'report.json');
  const { averagePrecision } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((averagePrecision as number) > 0.8, `mean average precision ${averagePrecision}`);
  await thawOutput(['predict', 'texts-out', 'texts.csv', '--csv', 'predictions.csv'], { cwd: folder });
  const evaluated = await runThaw(['evaluate', 'texts-out', 'predictions.csv', '--include-seen', '--json'], {
    cwd: folder,
  });
  const { microF1 } = JSON.parse(evaluated.stdout) as { readonly microF1: number };
  assert.equal(microF1, 1, 'the model scores perfectly against its own predictions');
});

it('multi-label video tagging trains from a CSV file with one segment label per row', async () => {
  const rows = ['path,start,end,label'];
  for (let i = 0; i < 12; i++) {
    // Brightness increases with every frame, so early and late segments differ.
    const isRed = i % 3 > 0;
    await smallVideo(folder, {
      name: `${i}.mp4`,
      filter: `drawbox=x=${3 * i}:w=20:color=${isRed ? 'red' : 'gray'}:t=fill`,
    });
    rows.push(`${i}.mp4,0,0.8,early`, `${i}.mp4,1.2,2,late`);
    if (isRed) rows.push(`${i}.mp4,0,0.8,red`, `${i}.mp4,1.2,2,red`);
  }
  await writeFile(path.join(folder, 'videos.csv'), rows.join('\n'));
  const input = { frames: 4, framesPerSecond: 10 };
  const train = { microBatch: 2, schedule: { stages: [{ name: 'all', trainable: ['**'], epochs: 12 }] } };
  const data = { source: 'file:videos.csv' };
  const videos = { task: 'videoTagging', model: { input }, data, train, output: { metric: undefined } };
  await writeFile(path.join(folder, 'videos.yaml'), aTinyJob({ spec: videos }));
  const { status, said } = await runThaw(['run', 'videos.yaml', '--out', 'videos-out'], { cwd: folder });
  assert.equal(status, 0, said);
  assert.match(said, /24 samples|3 classes \(early: 12, late: 12, red: 16\)/);
  const { averagePrecision } = (await readJson<Report>('videos-out', 'report.json')).test as unknown as Readonly<
    Record<string, number>
  >;
  assert.ok((averagePrecision as number) > 0.7, `mean average precision ${averagePrecision}`);
});

it('a multi-label job with class weights is rejected with an error that names the field', async () => {
  await writeFile(path.join(folder, 'wrong.yaml'), job({ classWeights: { balanced: {} } }));
  const { status, stderr } = await runThaw(['validate', 'wrong.yaml'], { cwd: folder });
  assert.equal(status, 1);
  assert.match(stderr, /spec\.train\.classWeights: found class weights; expected none/);
});
