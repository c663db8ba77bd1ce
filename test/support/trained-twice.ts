// Determinism check for model and task tests: a job must give bitwise identical results on one trainer and on several,
// one of which is killed.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Report } from '@thaw/common/results/report.ts';
import { oneOf } from './endless-run.ts';
import { eventsOf, runThaw, startThaw, until } from './thaw-process.ts';

/**
 * Trains a job into `out` with one trainer, then again with three, killing one after the first epoch. Asserts that the
 * results are bitwise identical.
 */
export async function trainedTwice(
  folder: string,
  job: string,
  out: string,
): Promise<readonly [alone: Report, killed: Report]> {
  const options = ['run', job, '--fresh', '--json', '--out'];
  const one = await runThaw([...options, out, '--trainers', '1'], { cwd: folder });
  assert.equal(one.status, 0, one.said);
  const three = await startThaw([...options, `${out}-3`, '--trainers', '3'], { cwd: folder });
  await until(three, () => eventsOf(three.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
  process.kill(await oneOf(three, 'trainer'), 'SIGKILL');
  const { status, said } = await three.ended;
  assert.equal(status, 0, said);
  const reportOf = async (name: string): Promise<Report> =>
    JSON.parse(await readFile(path.join(folder, name, 'report.json'), 'utf8')) as Report;
  const [alone, killed] = [await reportOf(out), await reportOf(`${out}-3`)];
  assert.ok(killed.generations > 1, 'a trainer was lost');
  assert.equal(alone.weightsDigest, killed.weightsDigest);
  assert.deepEqual(alone.test, killed.test);
  return [alone, killed];
}
