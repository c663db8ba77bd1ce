// Writes a job object to a temporary job file for the CLI to read.

import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from './thaw-error.ts';

/** The path of a job file, or its contents as an object, in short or full form (docs/job-file.md). */
export type Job = string | Readonly<Record<string, unknown>>;

/**
 * Calls `work` with the path of the job file. A job object is written to a temporary file in `cwd`, the base of its
 * relative paths. That file is removed when `work` yields its first item, because the job has been stored by then.
 */
export async function* withJobFile<T>(
  job: Job,
  cwd: string | undefined,
  work: (file: string) => AsyncIterable<T>,
): AsyncGenerator<T> {
  if (typeof job === 'string') {
    yield* work(job);
    return;
  }
  const file = path.join(path.resolve(cwd ?? ''), `.thaw-job-${randomBytes(6).toString('hex')}.json`);
  // An unnamed job would otherwise be named after the temporary file.
  const metadata = { name: 'job', ...(job.metadata as object | undefined) };
  const remove = (): Promise<void> => rm(file, { force: true });
  await writeFile(file, JSON.stringify({ ...job, metadata }), { flag: 'wx' }).catch((cause: Error) => {
    const expected = "expected a writable working directory, which is the base of the job's relative paths";
    throw new ThawError('SourceNotFound', `cannot write the job file: ${cause.message}; ${expected}`, { cause });
  });
  try {
    for await (const item of work(file)) {
      await remove();
      yield item;
    }
  } finally {
    await remove();
  }
}
