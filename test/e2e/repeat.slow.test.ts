// A job that repeats, night after night on one machine. It tells numbers, so that each run has another scale of its
// answers, and the served model has to be tested in spite of that.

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
import { eventsOf, killAll, runThaw, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';

const endings: (() => Promise<unknown>)[] = [];
let place = { cwd: '', env: {} };
let rows: string[] = [];
let server: ThawProcess;
let first = '';
let second = '';

const at = (...parts: string[]): string => path.join(place.cwd, ...parts);
const served = (): Promise<string> => readlink(at('out', 'discs'));
const listed = (file: string, some: string[]) => writeFile(at(file), ['path,label', ...some, ''].join('\n'));

async function night(count: number, epochs: number, ...more: string[]) {
  await listed('today.csv', rows.slice(0, count));
  const spec = {
    task: 'regression',
    data: { source: 'file:today.csv' },
    train: { microBatch: 2, schedule: { stages: [{ name: 'top', trainable: ['head/**', 'last(1)'], epochs }] } },
    output: { metric: 'mae' },
    repeat: { schedule: '@daily', keep: 1 },
  };
  await writeFile(at('job.yaml'), aTinyJob({ spec }));
  const { status, said, stdout } = await runThaw(['run', 'job.yaml', '--out', 'out/discs', ...more], place);
  assert.equal(status, 0, said);
  const run = (await readdir(at('out'))).sort().at(-1) as string;
  return { run, stdout, report: await reportIn(at('out', run)) };
}

async function asked(): Promise<number> {
  const url = eventsOf(server.stdout())[0]?.url;
  const body = await readFile(at('discs', '0001.png'));
  const response = await fetch(`${url}predict`, { method: 'POST', body, headers: { 'content-type': 'image/png' } });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return Number(/"value":([-\d.e]+)/.exec(text)?.[1]);
}

before(async () => {
  const cwd = await temporaryFolder({ after: (ending) => endings.push(ending) });
  place = { cwd, env: { THAW_CACHE: await ownCache(path.join(cwd, 'cache')) } };
  await writeTinyModel(at('model'));
  await writeDiscs(cwd, { count: 300 });
  const all = (await readFile(at('discs.csv'), 'utf8')).trim().split('\n').slice(1);
  // Later discs are larger, which moves the mean and the deviation of the labels.
  rows = all.toSorted((a, b) => Number(a.split(',')[1]) - Number(b.split(',')[1]));
});
after(async () => {
  for (const ending of endings.reverse()) await ending();
});

it('serves the first model', async () => {
  const { run, stdout } = await night(200, 1);
  first = run;
  assert.match(run, /^discs-\d{6}-\d{6}$/);
  assert.equal(await served(), run);
  assert.match(stdout, /^served +it is the first model of this job$/m);
  assert.match(stdout, /predict out\/discs /);
  server = await startThaw(['serve', 'out/discs', '--listen', '127.0.0.1:0', '--processes', '1', '--json'], place);
  endings.push(() => killAll(server));
  await until(server, () => server.stdout().includes('\n'));
});

it('tests it again beside a better one, which answers from then on without a request being lost', async () => {
  const samples = rows.map((row) => ({ id: row.split(',')[0] as string, label: '' }));
  const sets = splitSamples(samples, { train: 0.8, validation: 0.1, test: 0.1, isStable: true });
  await listed('test.csv', rows.filter((_, i) => sets[i] === 'test')); // biome-ignore format: one line
  const alone = JSON.parse((await runThaw(['evaluate', 'out/discs', 'test.csv', '--json'], place)).stdout);
  const answers = new Set([await asked()]);
  const asking = until(server, async () => answers.add(await asked()).size > 1);
  const { run, report } = await night(300, 12, '--trainers', '2');
  second = run;
  const { isServed, before: former } = report.serving ?? {};
  const [mae, count] = [former?.test?.mae ?? Number.NaN, former?.test?.count];
  assert.deepEqual([isServed, former?.run, count], [true, first, alone.count]);
  assert.equal(report.test.count, alone.count);
  assert.ok(Math.abs(mae / alone.mae - 1) < 1e-4, `${mae} in the run, ${alone.mae} alone`);
  const { computed = Number.NaN } = report.featureCache ?? {};
  assert.ok(computed < 300, `features of ${computed} samples were computed`);
  assert.equal(await served(), run);
  await asking;
  assert.match(server.stderr(), new RegExp(`${run} answers from now on`));
  assert.deepEqual(await readdir(at('out')), ['discs', run]);
});

it('trains nothing where nothing is new, and keeps the served run however old it is', async () => {
  const { run, report, stdout } = await night(300, 12);
  assert.equal(report.stepsReused, report.steps);
  assert.equal(report.serving?.before?.test?.loss, report.test.loss);
  assert.match(stdout, /^not served +no better than discs-\S+ on the same test set/m);
  assert.deepEqual([await served(), await readdir(at('out'))], [second, ['discs', second, run]]);
});

it('keeps a model that cannot be compared, unless the job says always', async () => {
  const other = ['--set', 'model.head=[{globalMaxPooling: {}}]'];
  const { report } = await night(300, 1, ...other);
  assert.match(
    report.serving?.reason ?? '',
    /cannot be compared, because its model\.head\.0\.kind is "globalAveragePooling"/,
  );
  assert.equal(await served(), second);
  const { run } = await night(300, 1, ...other, '--set', 'repeat.serve=always');
  assert.deepEqual([await served(), await readdir(at('out'))], [run, ['discs', run]]);
});
