// Sweeps among runs, and on their page. Ordinary runs are tested with the command `thaw runs`.

import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import type { SweepRecord } from '../sweep/sweep-folder.ts';
import { aTrial, rateField, storeSweep } from '../sweep/testing/stored-sweep.ts';
import { listRuns } from './list-runs.ts';
import { sweepComparison } from './sweep-comparison.ts';

const trials = [aTrial(1, 0.5), aTrial(2, 0.9)];
const tested = trials.map((trial) => ({ ...trial, test: { loss: 1, accuracy: trial.number / 4 } }));

/** The sweep as it is listed. The report of its second trial has an accuracy of 0.5. */
async function listed(context: TestContext, changes: Partial<SweepRecord>, mark: string) {
  const { out } = await storeSweep(await temporaryFolder(context), changes, mark);
  const second = sweepFiles(out).trial(2);
  await writeJobMarker(second, {
    uid: '02TEST',
    name: 'rates-2',
    jobDigest: 'sha256:0',
    pid: null,
    state: 'Succeeded',
  });
  await writeFiles('/', {
    [resultFiles(second).givenJob]: JSON.stringify({ version: 1, resolved: resolvedTinyJob() }),
    [resultFiles(second).report]: JSON.stringify({ test: { loss: 1, accuracy: 0.5, count: 4 } }),
  });
  const { runs } = await listRuns(path.dirname(out));
  return runs.map((run) => [run.name, run.state, run.trials, run.test?.accuracy, run.settings]);
}

for (const [what, changes, mark, expected] of [
  ['a killed sweep without test metrics', { trials }, 'Running', ['Stopped', 2, undefined, {}]],
  [
    'a sweep with the test metrics and settings of its best trial',
    { trials, winner: 2 },
    'Succeeded',
    ['Succeeded', 2, 0.5, { [rateField]: 0.002 }],
  ],
  [
    'the mean test metric for a sweep that tested all trials',
    { trials: tested, winner: 2 },
    'Succeeded',
    ['Succeeded', 2, 0.375, {}],
  ],
] as const) {
  test(`the run list shows ${what}`, async (context) => {
    assert.deepEqual(await listed(context, changes, mark), [['rates', ...expected]]);
  });
}

test("a sweep's comparison page links to the best trial's job file once a best trial is chosen", async (context) => {
  const folder = await temporaryFolder(context);
  const { out, record } = await storeSweep(folder, { trials, winner: 2 });
  const { title, lead, bestJob, tested: figures } = await sweepComparison(out, record, folder);
  assert.deepEqual([title, bestJob, figures], ['rates', 'out/rates/best.yaml', undefined]);
  assert.match(lead, /^2 trials in 1:30, .*accuracy.*higher/);
  const open = await sweepComparison(out, { ...record, winner: null, shape: { ...record.shape, metric: 'loss' } }, out);
  assert.deepEqual([open.lead.endsWith('(lower is better).'), open.bestJob, open.metric], [true, null, 'loss']);
});

test("a sweep's comparison names the trials that ran under another release", async (context) => {
  const { out, record } = await storeSweep(await temporaryFolder(context), { trials });
  const leadWith = async (...releases: string[]) => {
    for (const [index, release] of releases.entries())
      await writeJsonAtomic(resultFiles(sweepFiles(out).trial(index + 1)).givenJob, { version: 2, release }, 'a test');
    return (await sweepComparison(out, record, out)).lead;
  };
  assert.doesNotMatch(await leadWith('1.0.0', '1.0.0'), /release/);
  assert.match(await leadWith('1.0.0', '2.0.0'), /Trial 1 ran under another release/);
});

test('sweeps and single runs are listed together, newest first', async (context) => {
  const folder = path.dirname((await storeSweep(await temporaryFolder(context))).out);
  for (const [name, version] of Object.entries({ a: 1, b: 1, c: 9 })) {
    const files = resultFiles(path.join(folder, name));
    await writeJobMarker(path.join(folder, name), {
      uid: name,
      name,
      jobDigest: 'sha256:0',
      pid: null,
      state: 'Succeeded',
    });
    await writeFiles('/', {
      [files.givenJob]: JSON.stringify({
        version,
        resolved: resolvedTinyJob({ spec: { train: { seed: name === 'a' ? 1 : 2 } } }),
      }),
      [files.report]: JSON.stringify({ test: { loss: 0, count: 0 } }),
    });
  }
  await writeFiles(folder, { 'other/notes.txt': '' });
  const { runs, unread } = await listRuns(folder);
  const times = runs.map(({ begunAt }) => begunAt);
  assert.deepEqual(
    times,
    times.toSorted((a, b) => b - a),
  );
  const { birthtimeMs } = await stat(sweepFiles(path.join(folder, 'rates')).trials);
  assert.equal(runs.find(({ name }) => name === 'rates')?.begunAt, birthtimeMs);
  const { settings, test: measured } = runs.find(({ name }) => name === 'b') ?? {};
  assert.deepEqual([runs.length, settings, measured?.loss], [3, { 'train.seed': 2 }, Number.NaN]);
  assert.deepEqual(
    unread.map((message) => message.split(';')[0]),
    [`${resultFiles(path.join(folder, 'c')).givenJob} has version 9`],
  );
});
