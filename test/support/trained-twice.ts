// Determinism check for model and task tests: a job must give bitwise identical results on one trainer and on several,
// one of which is killed.

import assert from 'node:assert/strict';
import path from 'node:path';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from './determinism.ts';
import { holdAfterStep } from './pacing.ts';
import { stepLog } from './step-log.ts';
import { startThaw, thawOutput, until } from './thaw-process.ts';

/**
 * Trains a job into `out` with one trainer, then again with three, killing one halfway. Asserts that the
 * results are bitwise identical.
 */
export async function trainedTwice(
  folder: string,
  job: string,
  out: string,
): Promise<readonly [alone: Report, killed: Report]> {
  await thawOutput(['run', job, '--fresh', '--json', '--out', out, '--trainers', '1'], { cwd: folder });
  return trainedAgain(folder, job, out);
}

/** The second half of trainedTwice(), for a job that one trainer has already trained into `out`. */
export async function trainedAgain(
  folder: string,
  job: string,
  out: string,
): Promise<readonly [alone: Report, killed: Report]> {
  const options = ['run', job, '--fresh', '--json', '--out'];
  const alone = await reportIn(path.join(folder, out));
  const halfway = Math.ceil(alone.steps / 2);
  const { env, release } = await holdAfterStep(folder, halfway);
  const three = await startThaw([...options, `${out}-3`, '--trainers', '3'], { cwd: folder, env });
  const log = stepLog(resultFiles(path.join(folder, `${out}-3`)).logs);
  const { pid } = await until(three, async () => {
    await log.read();
    return log.lines.find(({ step }) => step === halfway);
  });
  process.kill(pid, 'SIGKILL');
  await release();
  const { status, said } = await three.ended;
  assert.equal(status, 0, said);
  const killed = await reportIn(path.join(folder, `${out}-3`));
  assert.ok(killed.generations > 1, 'a trainer was lost');
  assert.equal(alone.weightsDigest, killed.weightsDigest);
  assert.deepEqual(alone.test, killed.test);
  return [alone, killed];
}
