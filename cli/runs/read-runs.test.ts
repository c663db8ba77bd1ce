import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { comparedRuns, comparedTrials, differences, readRun, type StoredRun } from './read-runs.ts';

const second = (s: number): string => new Date(Date.UTC(2026, 0, 5, 12, 0, s)).toISOString();

function eventsOf(figures: readonly number[], metric = 'accuracy'): string {
  const events = figures.map((value, epoch) => ({
    kind: 'epochEvaluated',
    sequence: epoch + 1,
    at: second(10 * epoch),
    epoch,
    stage: 0,
    validation: { loss: 1, [metric]: value },
  }));
  return `${events.map((event) => JSON.stringify(event)).join('\n')}\n{"kind":"torn`;
}

const stored = (folder: string, changes: Partial<StoredRun> = {}): StoredRun => ({
  folder,
  name: path.basename(folder),
  state: 'Succeeded',
  begunAt: 0,
  report: null,
  fields: {},
  metric: 'accuracy',
  ...changes,
});

async function folderWith(context: TestContext, runs: Readonly<Record<string, string>>): Promise<string> {
  const folder = await temporaryFolder(context);
  for (const [name, text] of Object.entries(runs)) {
    await writeFiles('/', { [resultFiles(path.join(folder, name)).events]: text });
  }
  return folder;
}

test('the settings diff between runs includes fields that differ in value or are missing in a run', () => {
  const runs = [
    { a: 1, b: [1], c: 1 },
    { a: 2, b: [1] },
  ].map((fields, i) => stored(`/${i}`, { fields }));
  assert.deepEqual(differences(runs), [
    { a: 1, c: 1 },
    { a: 2, c: null },
  ]);
});

test('compared runs are ranked by the metric of their best epoch', async (context) => {
  const folder = await folderWith(context, { a: eventsOf([0.5, 0.8, 0.7]), b: eventsOf([0.9]), c: '' });
  const at = (name: string) => path.join(folder, name);
  const report = { seconds: { total: 99 } } as never;
  const runs = [stored(at('c')), stored(at('a')), stored(at('b'), { report, name: 'a' })];
  const compared = await comparedRuns(runs, folder);
  assert.deepEqual(
    compared.map(({ name, value, epochs, seconds, report: page }) => [name, value, epochs, seconds, page]),
    [
      // Two runs have the same name, and are called by their folders.
      ['b', 0.9, 1, 99, path.relative(folder, resultFiles(at('b')).page)],
      ['a', 0.8, 3, 20, null],
      ['c', null, 0, 0, null],
    ],
  );
  assert.deepEqual(compared[1]?.curve[0], { x: 1, y: 0.5 });
});

test('runs compared by loss are ranked in ascending order, with missing losses last', async (context) => {
  const folder = await folderWith(context, { a: eventsOf([0.5, 0.8], 'loss'), b: eventsOf([0.4], 'loss'), c: '' });
  const runs = ['c', 'a', 'b'].map((name) => stored(path.join(folder, name), { metric: 'loss' }));
  assert.deepEqual(
    (await comparedRuns(runs, folder)).map(({ name, value }) => [name, value]),
    [
      ['b', 0.4],
      ['a', 0.5],
      ['c', null],
    ],
  );
});

test('each trial in a sweep comparison is labeled with its outcome, such as "best" or "stopped early"', async (context) => {
  const out = await temporaryFolder(context);
  const standing = (value: number, epochs = 1) => ({ epochs, value, loss: 1 });
  const trial = (number: number, state: string, standings: readonly object[], failure?: string) => ({
    number,
    settings: { rate: number },
    places: {},
    state,
    standings,
    seconds: number,
    failure,
  });
  const trials = [
    trial(1, 'paused', [standing(0.5)]),
    trial(2, 'trained', [standing(0.6), standing(0.9, 4)]),
    trial(3, 'failed', [], '[NonFinite] the loss\nat length'),
    trial(4, 'trained', [standing(0.7), standing(0.8, 4)]),
    trial(5, 'impossible', [], '[JobInvalid] too few'),
    trial(6, 'running', []),
  ];
  const record = { trials, shape: { metric: 'accuracy' }, winner: 2 } as never;
  const compared = await comparedTrials({ out, page: out, record });
  assert.deepEqual(
    compared.map(({ name, state, value, early, epochs }) => [name, state, value, early, epochs]),
    [
      ['trial 2', 'best', 0.9, 0.6, 4],
      ['trial 4', 'trained', 0.8, 0.7, 4],
      ['trial 1', 'stopped early', 0.5, 0.5, 1],
      ['trial 3', 'failed: [NonFinite] the loss', null, null, 0],
      ['trial 5', 'impossible: [JobInvalid] too few', null, null, 0],
      ['trial 6', 'running', null, null, 0],
    ],
  );
  const page = path.relative(out, resultFiles(sweepFiles(out).trial(2)).page);
  assert.deepEqual(
    compared.map(({ report }) => report),
    [page, null, null, null, null, null],
  );
  assert.deepEqual([compared[0]?.seconds, compared[0]?.settings], [2, { rate: 2 }]);
});

test("a run's nested job settings are flattened to dotted field names for comparison", async (context) => {
  const folder = await temporaryFolder(context);
  await writeJobMarker(folder, { uid: '01A', name: 'cats', jobDigest: 'sha256:0', pid: null, state: 'Running' });
  const resolved = {
    apiVersion: 'v1',
    task: 'chat',
    trainers: { threads: 2, engine: 'cpu' },
    train: { mixup: null },
    model: { source: 'file:model', head: [{ units: 4 }, 'relu'] },
    data: { split: { kind: 'explicit' }, augment: [], mean: [0.5, null] },
    stages: [{ select: ['head/**'] }],
    output: { weights: 'best', metric: 'loss', calibrate: 'none' },
  };
  const { givenJob } = resultFiles(folder);
  await writeFiles('/', { [givenJob]: JSON.stringify({ version: 1, resolved }) });
  assert.deepEqual(await readRun(folder), {
    folder,
    name: 'cats',
    state: 'Stopped',
    begunAt: (await stat(givenJob)).birthtimeMs,
    report: null,
    metric: 'loss',
    fields: {
      apiVersion: 'v1',
      task: 'chat',
      threads: 2,
      engine: 'cpu',
      weights: 'best',
      metric: 'loss',
      'model.head[0].units': 4,
      'model.head[1]': 'relu',
      'train.mixup': null,
      'stages[0].select': ['head/**'],
      'data.split.kind': 'explicit',
      'data.augment': [],
      'data.mean': [0.5, null],
    },
  });
});

test('a run whose coordinator is alive is listed as suspended after a suspension', async (context) => {
  const folder = await temporaryFolder(context);
  await writeJobMarker(folder, { uid: '01A', name: 'cats', jobDigest: 'sha256:0', pid: process.pid, state: 'Running' });
  const { givenJob, events } = resultFiles(folder);
  const resolved = { trainers: {}, train: {}, model: {}, data: { split: {} }, stages: [], output: {} };
  await writeFiles('/', { [givenJob]: JSON.stringify({ version: 1, resolved }) });
  assert.equal((await readRun(folder)).state, 'Running');
  await writeFiles('/', { [events]: '{"kind":"jobSuspended","sequence":1}\n' });
  assert.equal((await readRun(folder)).state, 'Suspended');
});

test("a run's validation curve uses the latest result if an epoch was evaluated twice", async (context) => {
  const events = [[2, 0.1], [0, 0.2], [2, 0.3]].map(([epoch, accuracy], i) =>
    JSON.stringify({ kind: 'epochEvaluated', sequence: i + 1, at: second(i), epoch, validation: { accuracy } }),
  ); // biome-ignore format: a table
  const folder = await folderWith(context, { a: `${events.join('\n')}\n` });
  const [run] = await comparedRuns([stored(path.join(folder, 'a'))], folder);
  assert.deepEqual(run?.curve, [
    { x: 1, y: 0.2 },
    { x: 3, y: 0.3 },
  ]);
});

test('the run comparison shows the correct job name and settings for each run after sorting', async (context) => {
  const folder = await folderWith(context, { a: eventsOf([0.5]), b: eventsOf([0.9]) });
  const runs = ['a', 'b'].map((name, seed) =>
    stored(path.join(folder, name), { name: `job ${name}`, fields: { seed } }),
  );
  assert.deepEqual(
    (await comparedRuns(runs, folder)).map(({ name, settings }) => [name, settings]),
    [
      ['job b', { seed: 1 }],
      ['job a', { seed: 0 }],
    ],
  );
});

test('loading a run from an empty folder fails with an error that names the folder', async (context) => {
  const folder = await temporaryFolder(context);
  await assert.rejects(readRun(folder), { message: new RegExp(`^${folder} .*no run`) });
});
