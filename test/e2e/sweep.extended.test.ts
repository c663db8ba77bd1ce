// A sweep through the CLI. It loses no trial when killed and resumed, and the best trial's job file reproduces its
// weights bitwise.

import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { ownCache } from '../support/own-cache.ts';
import { holdAfterOutput } from '../support/pacing.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

const sweep = `
kind: FineTuneSweep
spec:
  job: job.yaml
  halving: {factor: 2}
  atOnce: 1
  parameters:
    train.schedule.stages[1].learningRate: {values: [1e-4, 0.01]}
    train.l2: {values: [0, 0.01]}
`; // The head stage depends on l2, so trials are ordered by l2 first.
const job = {
  spec: {
    train: {
      microBatch: 2,
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs: 2 },
          { name: 'all', trainable: ['**'], epochs: 4 },
        ],
      },
    },
    trainers: { replicas: 1 },
  },
};

before(async () => {
  await writeTinyJob(folder, { images: { perClass: 20 }, changes: job });
  await writeFile(path.join(folder, 'rates.yaml'), sweep);
});

interface Compared {
  readonly number: number;
  readonly standings: readonly unknown[];
}
const compared = (text: string): readonly Compared[] =>
  eventsOf(text).filter(({ kind }) => (kind as string) === 'trialCompared') as unknown as readonly Compared[];

/** Kills the sweep midway and resumes it. Returns the trial comparisons of both runs. */
async function killAndResume(file: string, env: Readonly<Record<string, string>>): Promise<readonly Compared[]> {
  const hold = await holdAfterOutput(folder, '"trialCompared"', 2);
  const first = await startThaw(['run', file, '--json'], { cwd: folder, env: { ...env, ...hold.env } });
  await until(first, () => compared(first.stdout()).length >= 2 || undefined);
  await killAll(first);
  const before = compared(first.stdout());
  const again = await runThaw(['run', file], { cwd: folder, env });
  assert.match(again.said, /OutputConflict.*--resume/s);
  const second = await runThaw(['run', '--resume', `out/${path.parse(file).name}`, '--json'], { cwd: folder, env });
  assert.equal(second.status, 0, second.said);
  return [...before, ...compared(second.stdout)];
}

describe('a sweep', () => {
  it('resumes after kill -9, and its best trial is bitwise identical to a standalone run', async () => {
    const env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
    const numbers = (await killAndResume('rates.yaml', env)).map(({ number }) => number);
    assert.deepEqual([...new Set(numbers)].toSorted(), [1, 2, 3, 4], 'every trial was compared');
    assert.equal(
      numbers.length,
      new Set(numbers).size + 2 + 1,
      'the better half is promoted once, and the best trial runs to completion',
    );

    const best = await reportIn(folder, 'out/rates/best');
    await thawOutput(['run', 'out/rates/best.yaml', '--out', 'alone'], { cwd: folder });
    assert.equal((await reportIn(folder, 'alone')).weightsDigest, best.weightsDigest);

    const page = await readFile(path.join(folder, 'out', 'rates', 'report.html'), 'utf8');
    assert.match(page, /trial 4/);
    const listed = await runThaw(['runs', 'out/rates/trials'], { cwd: folder, env });
    assert.match(listed.stdout, /Succeeded .*accuracy/);
    const { trial } = sweepFiles(path.join(folder, 'out', 'rates'));
    await cp(resultFiles(trial(4)).jobMark, resultFiles(path.join(folder, 'out', 'damaged')).jobMark);
    const sweeps = await runThaw(['runs'], { cwd: folder, env });
    assert.match(sweeps.stdout, /out\/rates +Succeeded .*accuracy.*\n +the best of \d+ trials: [\s\S]*\n1 run;/);
    assert.match(sweeps.stderr, /warning: .*damaged contains no run/);
  });

  it('resumes parallel trials after a kill, and trains none twice', async () => {
    await writeFile(path.join(folder, 'parallel.yaml'), sweep.replace('atOnce: 1', 'atOnce: 2'));
    const all = await killAndResume('parallel.yaml', {
      THAW_CACHE: await ownCache(path.join(folder, 'cache-parallel')),
    });
    assert.deepEqual([...new Set(all.map(({ number }) => number))].toSorted(), [1, 2, 3, 4]);
    const rungs = all.map(({ number, standings }) => `trial ${number}, rung ${standings.length}`);
    assert.deepEqual(rungs, [...new Set(rungs)]);
    assert.ok(
      rungs.some((rung) => rung.endsWith('rung 3')),
      `${rungs}`,
    );
  });

  for (const [what, text, message] of [
    [
      'a value that makes the job invalid',
      sweep.replace('0.01]}\n    train', '-1]}\n    train'),
      /rates\.yaml:8:\d+: .*learningRate: -1: found -1; expected/,
    ],
    [
      'a field that does not exist',
      sweep.replace('train.l2', 'train.l3'),
      /rates\.yaml:9:\d+: .*unknown key "l3"; did you mean "l2"/,
    ],
    [
      'a range in a grid',
      `${sweep}    train.seed: {uniform: {min: 0, max: 1}}\n  search: {grid: {}}\n`,
      /rates\.yaml:10:\d+: .*grid search .*continuous range/,
    ],
    ['no parameters', 'kind: FineTuneSweep\nspec: {job: job.yaml}\n', /spec\.parameters: found nothing/],
  ] as const) {
    it(`rejects a sweep file with ${what}`, async () => {
      await writeFile(path.join(folder, 'rates.yaml'), text);
      const { status, said } = await runThaw(['run', 'rates.yaml', '--out', 'refused'], { cwd: folder });
      assert.equal(status, 1);
      assert.match(said, message);
    });
  }
});
