// The files of a sweep in its output folder.

import path from 'node:path';

export function sweepFiles(out: string) {
  const trials = path.join(out, 'trials');
  const nameOf = (number: number): string => String(number).padStart(3, '0');
  return {
    record: path.join(out, 'sweep.json'),
    /** The record with the secrets of its URLs, if it has any. */
    privateRecord: path.join(out, '.thaw', 'sweep.json'),
    page: path.join(out, 'report.html'),
    /** The job of the best trial. */
    bestJob: path.join(out, 'best.yaml'),
    /** Link to the best trial's output folder. */
    best: path.join(out, 'best'),
    trials,
    trialJob: (number: number) => path.join(trials, `${nameOf(number)}.yaml`),
    trial: (number: number) => path.join(trials, nameOf(number)),
  };
}

/** The files that only a sweep has, and an ordinary run does not. */
export function ownSweepFiles(out: string): readonly string[] {
  const { record, privateRecord, best, bestJob, trials } = sweepFiles(out);
  return [record, privateRecord, best, bestJob, trials];
}
