// Cross-validation through the CLI. After a kill and a resume, each sample is tested once and no frozen feature is
// computed twice. A fold that runs alone has bitwise identical weights.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { ownCache } from '../support/own-cache.ts';
import { holdAfterOutput } from '../support/pacing.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });
let env: Readonly<Record<string, string>> = {};
const perClass = 20;
const stages = [{ name: 'head', trainable: ['head/**'], epochs: 2 }];

before(async () => {
  env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
  const changes = { spec: { train: { microBatch: 2, schedule: { stages } }, output: { uri: undefined } } };
  await writeTinyJob(folder, { images: { perClass }, changes });
});

interface SweepEnded {
  readonly kind: string;
  readonly tested: readonly { readonly name: string; readonly mean: number; readonly deviation: number }[];
  readonly together: { readonly count: number; readonly accuracy: number };
}

describe('cross-validation', () => {
  it('resumes after kill -9, and uses each sample in the test set of exactly one fold', async () => {
    const hold = await holdAfterOutput(folder, '"trialCompared"');
    const args = ['run', 'job.yaml', '--folds', '3', '--json'];
    const first = await startThaw(args, { cwd: folder, env: { ...env, ...hold.env } });
    await until(first, () => (first.stdout().includes('"trialCompared"') ? true : undefined));
    await killAll(first);
    const second = await runThaw(['run', '--resume', 'out/tiny-folds', '--json'], { cwd: folder, env });
    assert.equal(second.status, 0, second.said);

    const reports = await Promise.all([1, 2, 3].map((number) => reportIn(folder, `out/tiny-folds/trials/00${number}`)));
    const classes = reports[0]?.test.classes?.length ?? 0;
    const ended = eventsOf(second.stdout).at(-1) as unknown as SweepEnded;
    assert.deepEqual([ended.kind, ended.together.count], ['sweepEnded', classes * perClass]);
    const correct = reports.reduce((sum, { test }) => sum + (test.accuracy ?? 0) * test.count, 0);
    assert.ok(Math.abs(ended.together.accuracy - correct / (classes * perClass)) < 1e-9);
    const mean = reports.reduce((sum, { test }) => sum + (test.accuracy ?? 0) / 3, 0);
    assert.ok(Math.abs((ended.tested.find(({ name }) => name === 'accuracy')?.mean ?? 0) - mean) < 1e-9);
    assert.deepEqual(
      reports.slice(1).map(({ featureCache }) => featureCache?.computed),
      [0, 0],
    );
    assert.match(await readFile(path.join(folder, 'out/tiny-folds/report.html'), 'utf8'), /<section id="together"/);
  });

  it('gives a fold the same weights as a separate run of only that fold', async () => {
    await thawOutput(['run', 'job.yaml', '--set', 'data.split.fold=2/3', '--fresh', '--out', 'alone'], {
      cwd: folder,
    });
    assert.equal(
      (await reportIn(folder, 'alone')).weightsDigest,
      (await reportIn(folder, 'out/tiny-folds/trials/002')).weightsDigest,
    );
  });

  for (const [folds, message] of [
    ['1', /spec\.data\.split\.fold: found 1\/1; expected two folds or more/],
    ['100', /spec\.data\.split\.fold: found \d+ samples for 100 folds; expected at most \d+ folds/],
  ] as const) {
    it(`rejects the invalid fold count ${folds}`, async () => {
      const { status, said } = await runThaw(['run', 'job.yaml', '--folds', folds, '--out', 'no'], {
        cwd: folder,
        env,
      });
      assert.equal(status, 1);
      assert.match(said, message);
    });
  }
});
