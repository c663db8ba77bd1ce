// The runs of a job that repeats are ordinary runs, named after the job and the second at which they began, in UTC:
// `films-300131-020000`. The job's own name stands for the run that is served.

const stampForm = /-\d{6}-\d{6}$/;

/** Characters that the name of a run has more than that of its job. */
export const stampLength = 14;

/** `job`: its name, or the path of its result. `at`: milliseconds since 1970. Later runs have later names. */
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
