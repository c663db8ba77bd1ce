// Evaluates the pooled out-of-fold predictions once every fold of a cross-validation is tested.

import { foldField } from '@thaw/job/fold.ts';
import { readVersionedFile } from '@thaw/results/read-json-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { type PooledTest, poolFolds, type TestedFold, testedFoldVersion } from '@thaw/results/tested-fold.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { z } from 'zod';
import type { SweepRecord } from './sweep-folder.ts';

/** Returns null if the trials differ in more than the fold, or if their predictions cannot be pooled. */
export async function evaluateFolds(out: string, record: SweepRecord): Promise<PooledTest | null> {
  const { parameters, testAll } = parseSweep(record).sweep.spec;
  const tested = record.trials.filter(({ test }) => test !== undefined);
  const isCrossValidation =
    testAll && Object.keys(parameters).join() === foldField && tested.length === record.trials.length;
  if (!isCrossValidation) return null;
  const reading = tested.map(({ number }) => {
    const { testedFold } = resultFiles(sweepFiles(out).trial(number));
    return readVersionedFile(testedFold, { schema: z.custom<TestedFold>(), version: testedFoldVersion });
  });
  return poolFolds(await Promise.all(reading));
}
