// Names the runs of a recurring job after the job and their UTC start time: `films-300131-020000`. The job's own name
// refers to the served run.

const stampForm = /-\d{6}-\d{6}$/;

/** Length of the timestamp suffix in a run's name. */
export const stampLength = 14;

/** Appends the start time `at` (Unix milliseconds) to a job's name or output folder. Names sort chronologically. */
export function runName(job: string, at: number): string {
  const digits = new Date(at).toISOString().replaceAll(/\D/g, '');
  return `${job}-${digits.slice(2, 8)}-${digits.slice(8, 14)}`;
}

/** The name or path of the job that a run belongs to; null for one that is not named like a run. */
export function jobOfRun(run: string): string | null {
  return stampForm.test(run) ? run.slice(0, -stampLength) : null;
}

/** The runs that are removed: all but the newest `keep` and the served one. */
export function runsToRemove(runs: readonly string[], keep: number, served: string | null): string[] {
  const older = runs.toSorted().slice(0, -keep);
  return older.filter((run) => run !== served);
}
