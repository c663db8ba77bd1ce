// The training API: starts and resumes runs.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import type { RunEnded, RunUnfinished } from '@thaw/results/run-ended.ts';
import { type CommonOptions, startCommand } from './command.ts';
import { type Job, withJobFile } from './job-file.ts';
import { ThawError } from './thaw-error.ts';

export interface RunOptions extends CommonOptions {
  /** Number of trainer processes. The trained model does not depend on it. */
  readonly trainers?: number;
  /** Output folder. Default: the job's `output.uri`, or out/NAME. */
  readonly out?: string;
  /** Replaces an existing run in the output folder. */
  readonly overwrite?: boolean;
  /** Trains every stage instead of reusing cached stages. */
  readonly fresh?: boolean;
  /** Overrides fields under `spec`, for example `{'train.seed': 2}`. */
  readonly set?: Readonly<Record<string, string | number | boolean>>;
}

export type RunEvent = JobEvent | RunEnded;

/**
 * Trains a job and yields its events; the last one is `runEnded`. Throws ThawError if the run fails. Leaving the loop
 * or aborting the signal stops the run gracefully, and `resume` continues it.
 */
export function run(job: Job, options: RunOptions = {}): AsyncGenerator<RunEvent, void> {
  return withJobFile(job, options.cwd, (file) => eventsOf([file], options));
}

export interface ResumeOptions extends Omit<RunOptions, 'out' | 'overwrite'> {
  /** Skips the remaining training and exports the best epoch so far. */
  readonly finish?: boolean;
  /** Continues on other hardware, even if the run is then not reproducible. */
  readonly allowEngineChange?: boolean;
}

/** Resumes the stopped run in the output folder `out`. `set` corrects its learning rates, epochs and the like. */
export function resume(out: string, { finish, allowEngineChange, ...options }: ResumeOptions = {}) {
  const flags = [...(finish ? ['--finish'] : []), ...(allowEngineChange ? ['--allow-engine-change'] : [])];
  return eventsOf(['--resume', out, ...flags], options);
}

async function* eventsOf(args: readonly string[], options: RunOptions): AsyncGenerator<RunEvent, void> {
  const { trainers, out, overwrite, fresh, set = {} } = options;
  const command = startCommand(
    [
      'run',
      ...args,
      '--json',
      ...(trainers === undefined ? [] : ['--trainers', String(trainers)]),
      ...(out === undefined ? [] : ['--out', out]),
      ...(overwrite ? ['--overwrite'] : []),
      ...(fresh ? ['--fresh'] : []),
      ...Object.entries(set).flatMap(([field, value]) => ['--set', `${field}=${value}`]),
    ],
    options,
  );
  let hasEnded = false;
  try {
    for await (const line of command.lines()) {
      const event = JSON.parse(line) as RunEvent | RunUnfinished;
      hasEnded = event.kind === 'runEnded';
      if (isFailure(event)) throw failureOf(event, options);
      yield event;
    }
    if (!hasEnded) await command.ended;
  } finally {
    // If the caller leaves the loop early, stop the run and wait until its checkpoint is saved.
    if (!hasEnded) command.end();
    await command.ended.catch(() => undefined);
  }
}

function isFailure(event: RunEvent | RunUnfinished): event is RunUnfinished {
  return event.kind === 'runEnded' && event.outcome !== 'succeeded';
}

function failureOf(
  { code = 'Cancelled', message = 'the run was stopped' }: RunUnfinished,
  { signal }: RunOptions,
): ThawError {
  return new ThawError(code as ErrorCode, message, signal?.aborted ? { cause: signal.reason } : {});
}
