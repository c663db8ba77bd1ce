// Opens what the releases have stored with the current CLI, in another folder than the one that they stored it in.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, copyFile, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parse } from 'csv-parse/sync';
import { reportIn } from '../support/determinism.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf } from '../support/thaw-process.ts';
import { fixturesOf } from './archive.ts';
import { assertClose, type FixtureProject, openFixture } from './fixture-project.ts';
import {
  embeddingKinds,
  journalCommand,
  nearestCommand,
  type RecordedRun,
  recurringKinds,
  runKinds,
  startImageBucket,
} from './kinds.ts';

/** Another CPU rounds differently. */
const rounding = 1e-4;
/** Training amplifies those differences. */
const afterTraining = 2e-3;
const otherUpdates: Readonly<Record<string, number>> = {
  // The local steps of this run left the shards' mean gradient out of the second moment, and continue with it.
  'f0e2283d-local-steps': 1e-2,
  // The gradients of this run were one step late, and it continues with synchronous steps.
  'de4aafc5a-video-shards': 3e-2,
  // The compact copies of this run had enlarged frames, and it continues with copies of the videos' own size.
  '6aa719811-video-shards': 1e-2,
};

const skip = await skipWithoutEngine();

async function predictionsOf({ thaw, recorded }: FixtureProject<RecordedRun>, out: string) {
  const [command, ...inputs] = recorded.inference;
  return eventsOf(await thaw(command, out, ...inputs, '--json'));
}

/** Only the wasm engine has the same engine class on every CPU of an architecture. */
function engineOptions({ engineClass }: RecordedRun): string[] {
  return engineClass.cpuFeatures === `wasm simd ${process.arch}` ? [] : ['--allow-engine-change'];
}

/** The epoch of the checkpoint has the right training loss only if the checkpoint's sums were read. */
function lossesOf({ stages, test }: Report) {
  const epochs = stages.flatMap(({ history }) => history);
  return {
    train: epochs.map(({ loss }) => loss),
    validation: epochs.map((one) => one.validation?.loss),
    test: test.loss,
  };
}

/** Resumes the stopped run, compares it with the one that its release finished, and returns its report. */
async function assertResumes(project: FixtureProject<RecordedRun>, tolerance = afterTraining): Promise<Report> {
  const { folder, thaw, recorded } = project;
  const events = eventsOf(await thaw('run', '--resume', 'out/stopped', '--json', ...engineOptions(recorded)));
  const resumed = events.findLast(({ kind }) => kind === 'jobResumed');
  assert.deepEqual([resumed?.step, resumed?.damaged, resumed?.corrections], [recorded.step, undefined, undefined]);
  const report = await reportIn(folder, 'out/stopped');
  const { dataDigest, samples, steps } = report;
  assert.deepEqual([dataDigest, samples, steps], [recorded.dataDigest, recorded.samples, recorded.steps]);
  assertClose(lossesOf(report), lossesOf(await reportIn(folder, 'out/trained')), tolerance, 'loss');
  assertClose(await predictionsOf(project, 'out/stopped'), recorded.predictions, tolerance);
  return report;
}

/** Adds a sample to each dataset, so that no reader can find the run's samples and splits again. */
async function addSamples(folder: string): Promise<void> {
  for (const sample of ['images/circle/000.png', 'texts/calm/0.txt', 'videos/darker/0.mp4']) {
    const { dir, ext } = path.parse(path.join(folder, sample));
    await copyFile(path.join(folder, sample), path.join(dir, `added${ext}`));
  }
  const question = { question: 'where?', context: 'AB is away.', answers: { text: [], answer_start: [] } };
  await appendFile(path.join(folder, 'questions.jsonl'), `\n${JSON.stringify(question)}`);
}

describe('a run of a release', { skip, concurrency: 2 }, () => {
  for (const name of fixturesOf(Object.keys(runKinds))) {
    it(`${name}: the trained model predicts what its release predicted`, async (context) => {
      const project = await openFixture<RecordedRun>(context, name);
      const { thaw, recorded } = project;
      assertClose(await predictionsOf(project, 'out/trained'), recorded.predictions, rounding);
      const listed = await thaw('runs');
      assert.match(listed, /trained .*Succeeded/);
      assert.match(listed, /stopped .*Cancelled/);
    });

    it(`${name}: the stopped run continues at its step, and ends as in its release`, async (context) => {
      await assertResumes(await openFixture(context, name), otherUpdates[name]);
    });

    it(`${name}: it also does so with another sample in its dataset, and without the broker's files`, async (context) => {
      const project = await openFixture<RecordedRun>(context, name);
      await addSamples(project.folder);
      await rm(resultFiles(path.join(project.folder, 'out/stopped')).broker, { recursive: true });
      assert.match(
        (await assertResumes(project, otherUpdates[name])).warnings?.join() ?? '',
        /the dataset now reads differently/,
      );
    });
  }

  it('may change its numerical results on the same hardware without --allow-engine-change', async (context) => {
    const project = await openFixture<RecordedRun>(context, '0d3ebc2-image');
    if (process.arch === 'x64') assert.deepEqual(engineOptions(project.recorded), []);
    assert.equal((await assertResumes(project)).engineChange?.step, project.recorded.step + 1);
  });
});

describe('the other commands', { skip }, () => {
  const cases = [
    { name: '0d3ebc2-image', data: 'images', count: 90, format: 'onnx', file: 'model.onnx' },
    { name: '4b077ee8-questions', data: 'questions.jsonl', count: 60, format: 'onnx', file: 'model.onnx' },
    { name: 'f0e2283d-video', data: 'videos', count: 80, format: 'onnx', file: 'model.onnx' },
  ];
  for (const { name, data, count, format, file } of cases) {
    it(`${name}: status, evaluate and model export open the output folders`, async (context) => {
      const { folder, thaw } = await openFixture(context, name);
      assert.equal(JSON.parse(await thaw('status', 'out/stopped', '--json')).state, 'Cancelled');
      assert.equal(JSON.parse(await thaw('status', 'out/trained', '--json')).state, 'Succeeded');
      assert.equal(JSON.parse(await thaw('evaluate', 'out/trained', data, '--json')).count, count);
      const exported = path.join(folder, 'out/trained/model', file);
      assert.equal(existsSync(exported), false);
      await thaw('model', 'export', 'out/trained', '--format', format);
      assert.equal(existsSync(exported), true);
    });
  }

  for (const name of fixturesOf(['sweep'])) {
    it(`${name}: the sweep continues its trials, and has its release's winner`, async (context) => {
      const { folder, thaw, recorded } = await openFixture<{ winner: number; testLoss: number }>(context, name);
      assert.match(await thaw('runs'), /stopped .*Cancelled/);
      // The last trial has not started, so it gets today's defaults. A useless rate keeps it from winning.
      const file = path.join(folder, 'out/stopped/sweep.json');
      await writeFile(file, (await readFile(file, 'utf8')).replaceAll(/0\.003\b/g, '1e-9'));
      await thaw('run', '--resume', 'out/stopped', '--allow-engine-change');
      const { winner, trials } = JSON.parse(await readFile(file, 'utf8'));
      assert.equal(winner, recorded.winner);
      assert.deepEqual(
        trials.map(({ state }: { readonly state: string }) => state),
        ['trained', 'trained', 'trained'],
      );
      assertClose((await reportIn(folder, 'out/stopped/best')).test.loss, recorded.testLoss, afterTraining);
    });
  }

  for (const name of fixturesOf(Object.keys(recurringKinds))) {
    it(`${name}: the next run is compared with the served model`, async (context) => {
      const { folder, thaw, recorded } = await openFixture(context, name);
      // The recorded test includes near-duplicates.
      await thaw('run', 'job.yaml', '--set', 'data.split.official=true');
      const [_link, served, next = ''] = (await readdir(path.join(folder, 'out'))).sort();
      const { serving } = await reportIn(folder, 'out', next);
      assert.match(serving?.reason ?? '', /better than job-\S+ on the same test set/);
      assert.equal(serving?.before?.run, served);
      assertClose(serving?.before?.test, recorded, rounding);
    });
  }

  for (const name of fixturesOf(['journal'])) {
    it(`${name}: thaw predict continues without reading its finished samples`, async (context) => {
      const { folder, attempt, recorded } = await openFixture<{ finished: number; table: string }>(context, name);
      const bucket = await startImageBucket(folder);
      context.after(() => bucket.close());
      // The bucket refuses the finished samples.
      const journal = path.join(folder, 'predictions.csv.partial');
      const segments = await Promise.all(
        (await readdir(journal)).map((one) => readFile(path.join(journal, one), 'utf8')),
      );
      const archived = segments.join('').match(/images\/\w+\/\d+\.png/g) ?? [];
      assert.equal(new Set(archived).size, recorded.finished);
      bucket.faults = { archived };
      const { status, said } = await attempt(journalCommand, bucket.env);
      assert.equal(status, 0, said);
      assert.match(said, new RegExp(`resuming with ${recorded.finished} of ${bucket.objects.size} results`));
      const rowsOf = (table: string) => parse(table, { cast: true });
      const table = await readFile(path.join(folder, 'predictions.csv'), 'utf8');
      assertClose(rowsOf(table), rowsOf(recorded.table), rounding);
    });
  }

  for (const name of fixturesOf(Object.keys(embeddingKinds))) {
    it(`${name}: thaw nearest finds the neighbors that its release found`, async (context) => {
      const { thaw, recorded } = await openFixture(context, name);
      assertClose(eventsOf(await thaw(...nearestCommand)), recorded, rounding);
    });
  }
});

it('a run whose samples were deleted is exported by --finish, as not tested', { skip }, async (context) => {
  const project = await openFixture<RecordedRun>(context, '90b151854-image');
  const { folder, attempt, thaw } = project;
  const sample = 'sample.png';
  await rename(path.join(folder, 'images/circle/000.png'), path.join(folder, sample));
  await rm(path.join(folder, 'images'), { recursive: true });
  const refused = await attempt(['run', '--resume', 'out/stopped']);
  assert.equal(refused.status, 1);
  assert.match(refused.said, /images.*--finish/s);

  const finished = await attempt(['run', '--resume', 'out/stopped', '--finish']);
  assert.equal(finished.status, 0, finished.said);
  const read = (file: string) => readFile(path.join(folder, 'out/stopped', file), 'utf8');
  const shown = {
    summary: finished.stdout,
    status: await thaw('status', 'out/stopped'),
    page: await read('report.html'),
    card: await read('README.md'),
  };
  for (const [name, text] of Object.entries(shown)) {
    assert.match(text, /not tested/i, name);
    assert.doesNotMatch(text.replace(/<(style|svg).*?<\/\1>/gs, ''), /(?<![\d.])0(\.0)?\s?%|NaN/, name);
  }
  const { test, warnings } = await reportIn(folder, 'out/stopped');
  assert.deepEqual([test.count, test.accuracy, test.perClass], [0, undefined, undefined]);
  assert.match(warnings?.join() ?? '', /exported without a test/);
  const kinds = eventsOf(await read('events.jsonl')).map(({ kind }) => kind);
  assert.deepEqual(
    kinds.slice(kinds.lastIndexOf('jobResumed')).filter((kind) => /Lost|Refused|Failed/.test(kind)),
    [],
  );
  const logs = await readdir(path.join(folder, 'out/stopped/logs'));
  for (const log of logs) assert.doesNotMatch(await read(`logs/${log}`), /"level":("error"|"fatal"|[56]0)/, log);
  assert.equal(eventsOf(await thaw('predict', 'out/stopped', sample, '--json')).length, 1);
});
