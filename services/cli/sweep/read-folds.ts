// The sweep behind `thaw run JOB --folds 5`: one trial for each fold of the job's data, all of them tested.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { allFolds, foldField } from '@thaw/job/fold.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { isSweep } from '@thaw/sweep/parse-sweep.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { stringify } from 'yaml';
import type { ReadSweep } from './sweep-folder.ts';

/** Reads a job file as a sweep over its folds. Throws JobInvalid if the job cannot be split into that many. */
export async function readFolds(
  { cwd }: World,
  file: string,
  { folds, set }: { readonly folds: number; readonly set: readonly string[] },
): Promise<ReadSweep> {
  const absolute = path.resolve(cwd, file);
  const text = await readJobText(absolute);
  if (isSweep(text)) {
    const expected = 'expected a job, such as the best.yaml that a sweep writes';
    throw new ThawError('JobInvalid', `--folds: found the ${sweepKind} ${file}; ${expected}`);
  }
  const values = allFolds(folds);
  const { job } = parseJobFile(text, file, [...set, `${foldField}=${values.at(-1)}`]);
  const sweep = {
    kind: sweepKind,
    metadata: { name: `${job.metadata.name}-folds` },
    spec: { job: file, parameters: { [foldField]: { values } }, testAll: true, failuresMax: 0 },
  };
  return {
    text: stringify(sweep),
    fileName: file,
    baseDir: path.dirname(absolute),
    named: { text, fileName: file },
    set,
  };
}
