// Resolves a job file or output folder to its run, connects to the run's coordinator, and explains why if that fails.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type CallOptions, status as grpcStatus, type requestCallback, type ServiceError } from '@grpc/grpc-js';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { replyOf } from '@thaw/common/wire/client/calls.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { isRunAlive, type JobMarker, readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { pageUrl } from '@thaw/results/page-url.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { isSweep, sweepIdentity } from '@thaw/sweep/parse-sweep.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import { outputFolder, resumeHint, shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { operatorAccess } from '../processes/operator-access.ts';

export const jobArgument = ['<job>', 'job file or output folder; with --kube, the job name'] as const;

export interface FoundRun {
  readonly out: string;
  /** The output folder, formatted for display. */
  readonly shown: string;
  readonly mark: JobMarker;
}

export interface RunningJob {
  readonly jobs: JobsClient;
  readonly status: JobStatus__Output;
  /** URL of the live page, or null if there is none. */
  readonly page: string | null;
}

/** RPC deadline. The coordinator responds within milliseconds unless its machine is overloaded. */
const deadlineMilliseconds = 5000;
const pollMilliseconds = 100;

interface RunOfJob {
  readonly out: string;
  readonly isUnderWay: boolean;
  /** Start of the run, as Unix time in milliseconds. */
  readonly begunAt: number;
}

/** Finds a run. `job` is the argument as typed. Throws SourceNotFound, JobInvalid, or NotRunning if no run exists. */
export async function findRun(world: World, job: string): Promise<FoundRun> {
  const given = path.resolve(world.cwd, job);
  const found = await stat(given).catch((cause: unknown) => {
    const message = `${job}: no such file or folder; expected a job file or the output folder of a run`;
    throw new ThawError('SourceNotFound', message, { cause });
  });
  const out = found.isDirectory() ? given : await folderOfJob(world, given, job);
  const shown = shownPath(world, out);
  const mark = await readJobMarker(resultFiles(out).jobMark);
  if (mark) return { out, shown, mark };
  const outHint = found.isDirectory() ? '' : '; if the run was started with --out, pass that folder';
  throw new ThawError('NotRunning', `found no run in ${shown}; expected the output folder of \`thaw run\`${outHint}`);
}

/** `file` is the resolved path of the job file, and `job` is the path as typed. */
async function folderOfJob(world: World, file: string, job: string): Promise<string> {
  const text = await readJobText(file);
  if (isSweep(text)) {
    const { name } = sweepIdentity(text, job);
    return runOfJob(path.resolve(world.cwd, 'out', name), name);
  }
  const parsed = parseJobFile(text, job);
  return runOfJob(outputFolder(world, parsed), parsed.job.metadata.name);
}

/**
 * Connects to the run's coordinator, or returns null if there is none. Throws AccessDenied, or CoordinatorLost if the
 * coordinator does not respond.
 */
export async function connectToRun({ out, mark }: FoundRun): Promise<RunningJob | null> {
  const runAddress = await readRunAddress(out);
  if (!runAddress) return null;
  const access = await operatorAccess(out, runAddress.certificates ?? null);
  const jobs = connectJobs(runAddress.address, access);
  try {
    const status = await callCoordinator<JobStatus__Output>((options, done) => jobs.get({}, options, done));
    // The process at that address may belong to another run.
    if (status.uid === mark.uid)
      return { jobs, status, page: runAddress.page === undefined ? null : pageUrl(runAddress.page, access.token) };
  } catch (thrown) {
    jobs.close();
    if (thrown instanceof ThawError && thrown.code === 'NotRunning') return null;
    throw thrown;
  }
  jobs.close();
  return null;
}

/**
 * Calls `work` with a connection and closes it afterwards. Throws NotRunning, with the run's outcome, if the run is not
 * active.
 */
export async function withRun<T>(world: World, run: FoundRun, work: (job: RunningJob) => Promise<T>): Promise<T> {
  const job = await connectToRun(run);
  if (!job) throw notRunningError(world, run, await readLiveness(run));
  try {
    return await work(job);
  } finally {
    job.jobs.close();
  }
}

/**
 * Makes one RPC with a deadline. Throws NotRunning if no server is listening, or JobInvalid if the coordinator rejects
 * the request.
 */
export function callCoordinator<Reply>(
  call: (options: CallOptions, done: requestCallback<Reply>) => unknown,
): Promise<Reply> {
  const options = { deadline: Date.now() + deadlineMilliseconds };
  return replyOf<Reply>((done) => call(options, done)).catch((error: ServiceError) => Promise.reject(rpcError(error)));
}

function rpcError(error: ServiceError): ThawError {
  const { code, details } = error;
  const seconds = deadlineMilliseconds / 1000;
  switch (code) {
    case grpcStatus.INVALID_ARGUMENT:
      return new ThawError('JobInvalid', details);
    case grpcStatus.UNIMPLEMENTED:
      return new ThawError('NotSupported', details);
    case grpcStatus.UNAUTHENTICATED:
    case grpcStatus.PERMISSION_DENIED:
      return new ThawError('AccessDenied', details, { cause: error });
    case grpcStatus.UNAVAILABLE:
      return new ThawError('NotRunning', `the coordinator is no longer listening: ${details}`, { cause: error });
    default:
      return new ThawError(
        'CoordinatorLost',
        `the coordinator did not respond within ${seconds} s (${details}); see its log`,
        {
          cause: error,
        },
      );
  }
}

export interface RunLiveness {
  readonly mark: JobMarker;
  /** Whether the coordinator's process is alive. It may not be listening. */
  readonly isUnderWay: boolean;
}

/**
 * Returns whether a run is alive, and its marker. The coordinator records the outcome before it exits, so the marker is
 * read again after the liveness check.
 */
export async function readLiveness({ out, mark }: FoundRun): Promise<RunLiveness> {
  const read = async (): Promise<JobMarker> => (await readJobMarker(resultFiles(out).jobMark)) ?? mark;
  const isAlive = isRunAlive(await read());
  return { mark: await read(), isUnderWay: isAlive };
}

/** Waits until the run has ended, and returns the marker with its outcome. */
export async function untilOver(run: FoundRun): Promise<JobMarker> {
  for (;;) {
    const liveness = await readLiveness(run);
    if (!liveness.isUnderWay) return liveness.mark;
    await delay(pollMilliseconds);
  }
}

export function notRunningError(world: World, run: FoundRun, liveness: RunLiveness): ThawError {
  return new ThawError('NotRunning', `no active run in ${run.shown}: ${inactiveReason(world, run, liveness)}`);
}

/** Explains why a run's coordinator does not respond. */
function inactiveReason(world: World, { out }: FoundRun, { mark, isUnderWay: isAlive }: RunLiveness): string {
  if (isAlive) return `its coordinator (process ${mark.pid}) is starting or shutting down; try again`;
  if (mark.state === 'Succeeded') return `it has succeeded, see ${shownPath(world, resultFiles(out).page)}`;
  const how = mark.pid === null ? `ended as ${mark.state}` : 'was killed';
  return `it ${how}; ${resumeHint(world, out)}`;
}

/**
 * Returns the output folder of the job's active run, or else of its newest run. `configuredFolder` is the job's
 * configured folder: it is preferred among active runs, and returned if there is no run. A job may have several runs in
 * sibling folders, such as out/films and out/films-2.
 */
export async function runOfJob(configuredFolder: string, name: string): Promise<string> {
  const parent = path.dirname(configuredFolder);
  const folders = await readdir(parent).catch(() => []);
  const found = await Promise.all(
    folders
      .map((folder) => path.join(parent, folder))
      .map((out) => readRunOf(out, out === configuredFolder ? null : name)),
  );
  const runs = found.filter((run) => run !== null).toSorted((a, b) => b.begunAt - a.begunAt);
  const active = runs.filter((run) => run.isUnderWay);
  const chosen = active.find(({ out }) => out === configuredFolder) ?? active[0] ?? runs[0];
  return chosen?.out ?? configuredFolder;
}

/** Returns the run in a folder, or null if it is missing or unreadable. A null `name` matches any job. */
async function readRunOf(out: string, name: string | null): Promise<RunOfJob | null> {
  const { jobMark, givenJob } = resultFiles(out);
  const mark = await readJobMarker(jobMark).catch(() => null);
  if (!mark || (name !== null && mark.name !== name)) return null;
  // A sweep has no stored job, so use its marker, which is written when it starts and again when it ends.
  const { birthtimeMs: begunAt } = await stat(givenJob).catch(() => stat(jobMark));
  return { out, isUnderWay: isRunAlive(mark), begunAt };
}
