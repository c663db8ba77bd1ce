// Trains one job with different numbers of trainers, and asserts that weights and metrics are bitwise identical.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { runTracked } from './thaw-process.ts';

/** Takes the path of the run's folder, whole or in segments. */
export async function reportIn(...out: readonly string[]): Promise<Report> {
  return JSON.parse(await readFile(resultFiles(path.join(...out)).report, 'utf8')) as Report;
}

export function assertBitwiseIdentical(found: Report, expected: Report): void {
  assert.equal(found.weightsDigest, expected.weightsDigest);
  assert.equal(found.jobDigest, expected.jobDigest);
  assert.deepEqual(validations(found), validations(expected));
  assert.deepEqual(found.test, expected.test);
}

export interface DeterminismOptions {
  /** The prefix of the output folders `OUT-1`, `OUT-3` and so on. The default is `out`. */
  readonly out?: string;
  /** More arguments of `thaw run`. */
  readonly args?: readonly string[];
  /** Gives the coordinator and each trainer a process. */
  readonly isolated?: boolean;
}

/**
 * Trains the folder's job with each trainer count. Asserts that all runs are identical, and returns the first report.
 */
export async function trainedBy(
  trainers: readonly number[],
  folder: string,
  { out = 'out', args = [], isolated = false }: DeterminismOptions = {},
): Promise<Report> {
  let first: Report | null = null;
  for (const count of trainers) {
    const result = path.join(folder, `${out}-${count}`);
    const run = ['run', 'job.yaml', '--trainers', `${count}`, '--out', result, '--json', ...args];
    const thaw = await runTracked(run, { cwd: folder, isolated });
    const { status, said } = thaw.ended;
    assert.equal(status, 0, said);
    const report = await reportIn(result);
    assert.equal(report.trainers.length, count);
    assert.deepEqual([await thaw.family(), await thaw.temporaryFiles()], [[], []]);
    first ??= report;
    assertBitwiseIdentical(report, first);
  }
  assert.ok(first, 'at least one trainer count is given');
  return first;
}

function validations({ stages }: Report): unknown[] {
  return stages.flatMap(({ history }) =>
    history.map(({ epoch, validation, stateDigest }) => [epoch, validation, stateDigest]),
  );
}
