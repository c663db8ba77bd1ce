// A recurring job, run nightly on one machine. It is a regression job, so each run scales its outputs differently, and
// the served model must still be evaluated correctly.

import assert from 'node:assert/strict';
import { readdir, readFile, readlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { splitSamples } from '@thaw/datasets/splits/split-samples.ts';
import { reportIn } from '../support/determinism.ts';
import { writeDiscs } from '../support/fixtures/discs.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { ownCache } from '../support/own-cache.ts';
import { eventsOf, killAll, runThaw, startThaw, type ThawProcess, thawOutput, until } from '../support/thaw-process.ts';

const cleanups: (() => Promise<unknown>)[] = [];
let options = { cwd: '', env: {} };
let rows: string[] = [];
let server: ThawProcess;
let first = '';
let second = '';

const at = (...parts: string[]): string => path.join(options.cwd, ...parts);
const served = (): Promise<string> => readlink(at('out', 'discs'));
const writeCsv = (file: string, some: string[]) => writeFile(at(file), ['path,label', ...some, ''].join('\n'));

async function runNightly(count: number, epochs: number, ...more: string[]) {
  await writeCsv('today.csv', rows.slice(0, count));
  const spec = {
    task: 'regression',
    data: { source: 'file:today.csv' },
    train: { microBatch: 2, schedule: { stages: [{ name: 'top', trainable: ['head/**', 'last(1)'], epochs }] } },
    output: { metric: 'mae' },
    repeat: { schedule: '@daily', keep: 1 },
  };
  await writeFile(at('job.yaml'), aTinyJob({ spec }));
  const stdout = await thawOutput(['run', 'job.yaml', '--out', 'out/discs', ...more], options);
  const run = (await readdir(at('out'))).sort().at(-1) as string;
  return { run, stdout, report: await reportIn(at('out', run)) };
}

async function predict(): Promise<number> {
  const url = eventsOf(server.stdout())[0]?.url;
  const body = await readFile(at('discs', '0001.png'));
  const response = await fetch(`${url}predict`, { method: 'POST', body, headers: { 'content-type': 'image/png' } });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return Number(/"value":([-\d.e]+)/.exec(text)?.[1]);
}

before(async () => {
  const cwd = await temporaryFolder({ after: (cleanup) => cleanups.push(cleanup) });
  options = { cwd, env: { THAW_CACHE: await ownCache(path.join(cwd, 'cache')) } };
  await writeTinyModel(at('model'));
  await writeDiscs(cwd, { count: 300 });
  const all = (await readFile(at('discs.csv'), 'utf8')).trim().split('\n').slice(1);
  // Later discs are larger, which shifts the mean and standard deviation of the labels.
  rows = all.toSorted((a, b) => Number(a.split(',')[1]) - Number(b.split(',')[1]));
});
after(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

it('the model from the first run of a recurring job becomes the served model', async () => {
  const { run, stdout } = await runNightly(200, 1);
  first = run;
  assert.match(run, /^discs-\d{6}-\d{6}$/);
  assert.equal(await served(), run);
  assert.match(stdout, /^served +it is the first model of this job$/m);
  assert.match(stdout, /predict out\/discs /);
  server = await startThaw(['serve', 'out/discs', '--listen', '127.0.0.1:0', '--processes', '1', '--json'], options);
  cleanups.push(() => killAll(server));
  await until(server, () => server.stdout().includes('\n'));
});

it('a recurring job switches serving to a better model without dropping a request', async () => {
  const samples = rows.map((row) => ({ id: row.split(',')[0] as string, label: '' }));
  const sets = splitSamples(samples, { train: 0.8, validation: 0.1, test: 0.1, isStable: true });
  await writeCsv('test.csv', rows.filter((_, i) => sets[i] === 'test')); // biome-ignore format: one line
  const alone = JSON.parse((await runThaw(['evaluate', 'out/discs', 'test.csv', '--json'], options)).stdout);
  const predictions = new Set([await predict()]);
  const polling = until(server, async () => predictions.add(await predict()).size > 1);
  const { run, report } = await runNightly(300, 12, '--trainers', '2');
  second = run;
  const { isServed, before: former } = report.serving ?? {};
  const [mae, count] = [former?.test?.mae ?? Number.NaN, former?.test?.count];
  assert.deepEqual([isServed, former?.run, count], [true, first, alone.count]);
  assert.equal(report.test.count, alone.count);
  assert.ok(Math.abs(mae / alone.mae - 1) < 1e-4, `${mae} in the run, ${alone.mae} alone`);
  const { computed = Number.NaN } = report.featureCache ?? {};
  assert.ok(computed < 300, `features of ${computed} samples were computed`);
  assert.equal(await served(), run);
  await polling;
  assert.match(server.stderr(), new RegExp(`now serving ${run}`));
  assert.deepEqual(await readdir(at('out')), ['discs', run]);
});

it('a recurring job without new data trains nothing and keeps serving the previous model', async () => {
  const { run, report, stdout } = await runNightly(300, 12);
  assert.equal(report.stepsReused, report.steps);
  assert.equal(report.serving?.before?.test?.loss, report.test.loss);
  assert.match(stdout, /^not served +no better than discs-\S+ on the same test set/m);
  assert.deepEqual([await served(), await readdir(at('out'))], [second, ['discs', second, run]]);
});

it('a recurring job needs repeat.serve=always to replace the served model with another architecture', async () => {
  const other = ['--set', 'model.head=[{globalMaxPooling: {}}]'];
  const { report } = await runNightly(300, 1, ...other);
  assert.match(
    report.serving?.reason ?? '',
    /cannot be compared, because its model\.head\.0\.kind is "globalAveragePooling"/,
  );
  assert.equal(await served(), second);
  const { run } = await runNightly(300, 1, ...other, '--set', 'repeat.serve=always');
  assert.deepEqual([await served(), await readdir(at('out'))], [run, ['discs', run]]);
});
