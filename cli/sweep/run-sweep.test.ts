// End-to-end tests of local sweeps with fake trials.

import assert from 'node:assert/strict';
import { readFile, readlink, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { unlimitedEpochs } from '@thaw/sweep/advance.ts';
import { parse } from 'yaml';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import type { RunOptions } from '../commands/run-options.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { isForSweep, sweepFolder, sweepLocally } from './sweep-command.ts';
import { readSweepRecord, writeTrialJob } from './sweep-folder.ts';
import { fakeTrials, type Outcome, writeTrained } from './testing/fake-trials.ts';
import { aSweepFile, aTrial, rateField, storeSweep } from './testing/stored-sweep.ts';

const usual: RunOptions = {
  kube: false,
  set: [],
  overwrite: false,
  fresh: false,
  detach: false,
  json: true,
  listen: '127.0.0.1:0',
  insecurePlaintext: false,
};
const waitsForOthers = { timeout: 60_000 };

async function aMachine(context: TestContext, ...played: [Parameters<typeof fakeTrials>[1], object?]) {
  const folder = await temporaryFolder(context);
  const { env, starts } = await fakeTrials(context, ...played);
  const run = async (file: string | undefined, options: Partial<RunOptions> = {}) => {
    const world = { ...capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') }), env };
    const status = await sweepLocally(world, file, { ...usual, ...options });
    const lines = world.stdoutText().trim().split('\n');
    const events = lines.map((line) => JSON.parse(line));
    return { status, events, end: events.at(-1) };
  };
  const resume = (options: Partial<RunOptions> = {}) => run(undefined, { resume: 'out/rates', ...options });
  return { folder, starts, run, resume, numbers: () => starts.map(({ number }) => number) };
}

async function stored(out: string) {
  const [mark, record] = [await readJobMarker(resultFiles(out).jobMark), await readSweepRecord(out)];
  assert.ok(mark && record);
  return { ...record, mark: [mark.state, mark.pid], states: record.trials.map(({ state }) => state) };
}

test('successive halving trains all trials briefly, then continues and tests only the best', async (context) => {
  const { folder, starts, run } = await aMachine(context, ({ number }) => [5, 9, 7][number - 1] as number);
  await writeTinyJob(folder, { images: { perClass: 10, classes: ['a', 'b'], size: 8 } });
  const parameters = { [rateField]: { values: [0.001, 0.002, 0.004] } };
  await writeFiles(folder, { 'rates.yaml': aSweepFile({ parameters, halving: { factor: 2 } }) });
  const { status, events, end } = await run('rates.yaml');
  const begun = { hasFile: true, overwrite: true, resume: false, fresh: 0, pause: { stage: 1, epochs: 1 } };
  const goesOn = { number: 2, hasFile: false, overwrite: false, resume: true, fresh: 0 };
  assert.deepEqual(starts, [
    ...[1, 2, 3].map((number) => ({ number, ...begun })),
    { ...goesOn, pause: { stage: 1, epochs: unlimitedEpochs } },
    goesOn,
  ]);
  assert.deepEqual(
    events.slice(1, -1).map(({ kind, number, state = '' }) => `${kind} ${number} ${state}`.trim()),
    [...[1, 2, 3].map((number) => `trialCompared ${number} paused`), 'trialCompared 2 trained', 'sweepDecided 2'],
  );
  assert.deepEqual(
    [status, end.number, end.weightsDigest, end.predictCommand],
    [0, 2, 'sha256:9', 'thaw predict out/rates/best FILE'],
  );
  const out = path.join(folder, 'out', 'rates');
  const { mark, winner, together } = await stored(out);
  assert.deepEqual([mark, winner, together], [['Succeeded', null], 2, undefined]);
  const files = sweepFiles(out);
  assert.equal(await readlink(files.best), 'trials/002');
  const { metadata, spec } = parse(await readFile(files.bestJob, 'utf8'));
  assert.deepEqual(
    [metadata.name, spec.train.schedule.stages[1].learningRate, spec.data.source],
    ['rates-best', 0.002, `file:${folder}/images`],
  );
  assert.match(await readFile(files.page, 'utf8'), /<a href="trials\/002\/report\.html">trial 2<\/a>/);
});

test('cross-validation tests every fold and pools the out-of-fold predictions', async (context) => {
  const { folder, starts, run } = await aMachine(context, ({ number }) => [6, 9, 9][number - 1] as number);
  await writeTinyJob(folder, {
    images: { perClass: 10, classes: ['a', 'b'], size: 8 },
    changes: { spec: { data: { split: undefined } } },
  });
  const { status, end } = await run('job.yaml', { folds: 3, out: 'folds', set: ['train.seed=3'] });
  assert.equal(status, 0, end.message);
  assert.deepEqual(
    starts.map(({ number, pause }) => [number, pause]),
    [1, 2, 3].map((number) => [number, undefined]),
  );
  assert.deepEqual([end.number, end.together.count, end.together.accuracy], [2, 30, 0.8]);
  const files = sweepFiles(path.join(folder, 'folds'));
  const { spec } = parse(await readFile(files.trialJob(3), 'utf8'));
  assert.deepEqual([spec.data.split.fold, spec.train.seed], ['3/3', 3]);
  const page = (await readFile(files.page, 'utf8')).replaceAll(/(<[^>]*>|\s)+/g, ' ');
  assert.match(page, / pooled folds .* accuracy 80\.0 % ± 17\.3 % 80\.0 % .* 30 samples, each tested once /);
});

test('a sweep stopped with Ctrl-C resumes with its interrupted trial', async (context) => {
  const outcomes: Outcome[] = ['interrupted', 9, 9];
  const { folder, starts, run, resume } = await aMachine(context, () => outcomes.shift() as Outcome);
  const { out } = await storeSweep(folder, { trials: [aTrial(1, 0.5)] });
  const listeners = process.listenerCount('SIGINT');
  const { status, end } = await resume();
  assert.deepEqual([status, end.outcome, process.listenerCount('SIGINT')], [130, 'cancelled', listeners]);
  const { mark, states, seconds } = await stored(out);
  assert.deepEqual([...mark, ...states], ['Cancelled', null, 'trained', 'running']);
  assert.ok(seconds > 90 && seconds < 390, `${seconds} s after 90 s before`);

  await writeFiles(folder, { 'rates.yaml': aSweepFile(), 'job.yaml': aTinyJob() });
  assert.match(
    (await run('rates.yaml')).end.message,
    /^out\/rates .* 2 trials; .*`thaw run --resume out\/rates`.*--overwrite$/,
  );
  const before = Date.now();
  assert.equal((await resume({ trainers: 2, fresh: true })).end.number, 2);
  const { number, resume: goesOn, trainers, fresh = 0 } = starts[1] ?? {};
  assert.deepEqual([number, goesOn, trainers, fresh >= before], [2, true, 2, true]);
});

test('a sweep fails if too many trials fail, and succeeds on resume by retrying the failed trials', async (context) => {
  const outcomes: Outcome[] = ['fails', 9, 5, 9];
  const { folder, numbers, resume } = await aMachine(context, () => outcomes.shift() as Outcome);
  const { out } = await storeSweep(folder, { text: aSweepFile({ failuresMax: 0 }) });
  const { status, end } = await resume();
  assert.deepEqual([status, end.code, (await stored(out)).mark], [1, 'SweepFailed', ['Failed', null]]);
  assert.match(end.message, /\ntrial 1: \[NonFinite\] the loss became NaN$/);
  assert.equal((await resume()).status, 0);
  assert.deepEqual(numbers(), [1, 1, 2, 1]);
  assert.equal((await stored(out)).trials[0]?.failure, undefined);
});

test('a sweep fails if evaluating its best trial on the test set fails, and the error names that trial', async (context) => {
  const { folder, numbers, resume } = await aMachine(context, () => 'fails');
  const trials = [aTrial(1, 0, { state: 'failed', standings: [] }), aTrial(2, 0.9)];
  const { out } = await storeSweep(folder, { text: aSweepFile({ failuresMax: 1 }), trials });
  const { end } = await resume();
  assert.deepEqual([end.code, end.message], ['NonFinite', 'trial 2, the best one: the loss became NaN']);
  assert.deepEqual([numbers(), (await stored(out)).winner], [[2], null]);
});

test('resuming a failed sweep retrains only the failed trials', async (context) => {
  const outcomes: Outcome[] = [5, 'interrupted'];
  const { folder, numbers, run } = await aMachine(context, () => outcomes.shift() as Outcome);
  const trials = [aTrial(1, 0, { state: 'failed', standings: [] }), aTrial(2, 0.9)];
  const named = { text: aTinyJob({ spec: { data: { source: 'example:digits' } } }), fileName: 'job.yaml' };
  const { out } = await storeSweep(folder, { text: aSweepFile({ failuresMax: 0 }), named, trials });
  const { status, events } = await run('not-read.yaml', { resume: 'out/rates' });
  assert.deepEqual([status, numbers(), events.at(-2)], [130, [1, 2], { kind: 'sweepDecided', number: 2 }]);
  assert.equal(parse(await readFile(sweepFiles(out).trialJob(1), 'utf8')).spec.data.source, 'example:digits');
});

test('restarting a partly finished sweep from scratch requires --overwrite', async (context) => {
  const { folder, run, resume } = await aMachine(context, () => 'fails');
  await writeFiles(folder, { 'rates.yaml': aSweepFile(), 'job.yaml': aTinyJob() });
  const trials = [aTrial(1, 0.5)];
  for (const [earlier, overwrite, code] of [
    [{ trials }, false, 'OutputConflict'],
    // These come as far as the model, which is not there.
    [{ trials }, true, 'SourceNotFound'],
    [{ trials: [] }, false, 'SourceNotFound'],
    [{ trials, winner: 1 }, false, 'SourceNotFound'],
  ] as const) {
    await storeSweep(folder, earlier);
    assert.equal((await run('rates.yaml', { overwrite })).end.code, code);
  }
  const out = path.join(folder, 'out', 'rates');
  await rm(sweepFiles(out).record);
  assert.match((await resume()).end.message, new RegExp(`^${out} .*no sweep.*--overwrite$`));
});

test("a resumed sweep reuses a finished trial's test result, even if the project folder has moved", async (context) => {
  const { folder, numbers, resume } = await aMachine(context, () => 'fails');
  const trials = [aTrial(1, 0.9), aTrial(2, 0.5)];
  const { out } = await storeSweep(folder, { trials, baseDir: path.join(folder, 'earlier') });
  await writeFiles(folder, { 'model/model.json': '', 'images/a.png': '' });
  await writeTrained(sweepFiles(out).trial(1), 8);
  assert.deepEqual([(await resume()).end.test.accuracy, numbers()], [0.8, []]);
  assert.equal(parse(await readFile(sweepFiles(out).bestJob, 'utf8')).spec.model.source, `file:${folder}/model`);
});

test('a sweep with a concurrency of two runs two trials at the same time', waitsForOthers, async (context) => {
  let begin = (): void => undefined;
  const hasBegun = new Promise<void>((resolve) => {
    begin = resolve;
  });
  const { folder, numbers, resume } = await aMachine(context, async ({ number }) => {
    if (number === 2) begin();
    await hasBegun;
    return number;
  });
  await storeSweep(folder, { text: aSweepFile({ atOnce: 2 }) });
  assert.equal((await resume()).status, 0);
  assert.deepEqual(numbers(), [1, 2, 2]);
});

test(
  'a trial that runs alone in a sweep is autoscaled to the recommended number of trainers',
  waitsForOthers,
  async (context) => {
    let scale = (_replicas: number): void => undefined;
    const scaled = new Promise<number>((resolve) => {
      scale = resolve;
    });
    const status = () => ({ state: 'Training', trainersAsked: 1, advice: { trainers: 3 }, progress: { stage: 1 } });
    const view = { status, scale: (replicas: number) => scale(replicas) ?? null };
    const { folder, resume } = await aMachine(context, () => scaled, view);
    const named = { text: aTinyJob({ spec: { trainers: { replicas: undefined } } }), fileName: 'job.yaml' };
    await storeSweep(folder, { named, trials: [aTrial(1, 0.9), aTrial(2, 0.5)] });
    assert.deepEqual([(await resume()).status, await scaled], [0, 3]);
  },
);

test("thaw run starts a sweep if given a sweep file, --folds, or --resume with a sweep's folder", async (context) => {
  const cwd = await temporaryFolder(context);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  await writeFiles(cwd, { 'rates.yaml': aSweepFile(), 'job.yaml': aTinyJob({ spec: { data: { split: undefined } } }) });
  await storeSweep(cwd);
  for (const [file, options, folder] of [
    ['rates.yaml', {}, 'out/rates'],
    ['rates.yaml', { out: 'there' }, 'there'],
    [undefined, { resume: 'out/rates' }, 'out/rates'],
    ['job.yaml', { folds: 3 }, 'out/tiny-folds'],
    ['job.yaml', {}, null],
    ['none.yaml', {}, null],
    [undefined, {}, null],
    ['rates.yaml', { resume: 'job.yaml' }, null],
  ] as const) {
    assert.equal(await isForSweep(world, file, { ...usual, ...options }), folder !== null);
    if (folder) assert.equal(await sweepFolder(world, file, { ...usual, ...options }), path.join(cwd, folder));
  }
  await assert.rejects(sweepFolder(world, 'rates.yaml', { ...usual, folds: 3 }), {
    code: 'JobInvalid',
    message: /^--folds: found the FineTuneSweep rates\.yaml; expected a job/,
  });
});

test('a sweep.json file with a newer format version is rejected', async (context) => {
  const out = await folderWith(context, { 'sweep.json': '{"version":2}' });
  await assert.rejects(readSweepRecord(out), { code: 'VersionUnknown', message: /version 2; .* version 1$/ });
});

test("the header comment of a trial's generated job file stays on one line, even if its text has newlines", async (context) => {
  const file = path.join(await temporaryFolder(context), 'job.yaml');
  await writeTrialJob(file, 'The best of a\nfile', { kind: 'FineTuneJob' });
  assert.equal(await readFile(file, 'utf8'), '# The best of a file\nkind: FineTuneJob\n');
  assert.equal(await readSweepRecord(file), null);
});

test('a resumed sweep resolves data paths against the same folder as the original sweep', async (context) => {
  const { folder, resume } = await aMachine(context, () => 'fails');
  const baseDir = path.join(folder, 'jobs');
  const { out } = await storeSweep(folder, { trials: [aTrial(1, 0.9), aTrial(2, 0.5)], baseDir });
  for (const place of [folder, baseDir]) await writeFiles(place, { 'model/model.json': '', 'images/a.png': '' });
  await writeTrained(sweepFiles(out).trial(1), 8);
  await resume();
  assert.equal(parse(await readFile(sweepFiles(out).bestJob, 'utf8')).spec.data.source, `file:${baseDir}/images`);
  assert.match((await resume()).end.message, /is finished.*nothing to resume/);
});
