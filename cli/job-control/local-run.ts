// Controls a local run. The coordinator acknowledges a request before it takes effect, so the status is polled until it
// does. Once the coordinator has exited, the outcome is read from the output folder.

import { setTimeout as delay } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { adviceText, idleText, slowExchangeText } from '@thaw/results/advice-text.ts';
import { bucketWaitReason, describePhase } from '@thaw/results/describe-phase.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { resumeHint, shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { line } from '@thaw/terminal/styled-line.ts';
import { openLogFiles, processesIn, requireLog } from '../logs/log-files.ts';
import type { Printer } from '../logs/print-logs.ts';
import { progressText } from '../view/progress-text.ts';
import { statusLines } from '../view/status-lines.ts';
import type { LogSelection, RunHandle, RunStatus } from './run-handle.ts';
import { callCoordinator, connectToRun, type FoundRun, readLiveness, untilOver, withRun } from './running-job.ts';
import { readStoppedRun, type StoppedRun } from './stopped-run.ts';
import { reopenMilliseconds, subscribeToJob } from './watch-job.ts';

const pollMilliseconds = 100;
const logsMilliseconds = 200;
/** Timeout for suspending, which first finishes a running evaluation and then saves a checkpoint. */
const decisionMilliseconds = 600_000;

export function localRun(world: World, run: FoundRun): RunHandle {
  const { out, mark } = run;
  const stopped = (outcome: StoppedRun): RunStatus => {
    const facts = { out, running: false, ...outcome };
    const next = outcome.state === 'Succeeded' ? [] : [resumeHint(world, out)];
    return { facts, lines: statusLines(facts, { output: run.shown, next }), line: null };
  };
  return {
    name: mark.name,
    out,
    typed: typedPath(world, out),
    async status() {
      const connection = await connectToRun(run);
      connection?.jobs.close();
      if (connection) return runningStatus(run, connection.status, connection.page);
      const liveness = await readLiveness(run);
      return liveness.isUnderWay ? unreachableStatus(run) : stopped(await readStoppedRun(out, liveness.mark));
    },
    watch: (show) =>
      unlessStopped(world, async (stopping) => {
        await showUntilEnded(run, (now) => show(runningStatus(run, now, null)), stopping);
        return stopping.isRequested ? null : stopped(await readStoppedRun(out, await untilOver(run)));
      }),
    logs: (selection, print) => printLogs(world, run, selection, print),
    scale: (replicas) =>
      withRun(world, run, async ({ jobs, status: { state, trainersWanted: from, trainersMax: most } }) => {
        await callCoordinator<JobStatus__Output>((options, done) => jobs.scale({ replicas }, options, done));
        return { from, most, isSuspended: state === 'Suspended' };
      }),
    suspend: (reason) =>
      withRun(world, run, async ({ jobs }) => {
        await callCoordinator<JobStatus__Output>((options, done) => jobs.suspend({ reason }, options, done));
        return { step: stepOf(await until(jobs, isSuspended, 'suspended')) };
      }),
    resume: () =>
      withRun(world, run, async ({ jobs, status }) => {
        await callCoordinator<JobStatus__Output>((options, done) => jobs.resume({}, options, done));
        const { trainersWanted } = await until(jobs, ({ state }) => state !== 'Suspended', 'resumed');
        return { step: stepOf(status), trainersWanted };
      }),
    async cancel(reason) {
      await withRun(world, run, ({ jobs }) =>
        callCoordinator<JobStatus__Output>((options, done) => jobs.cancel({ reason }, options, done)),
      );
      const ended = await readStoppedRun(out, await untilOver(run));
      // The launcher may have ended the run before it could report that it was cancelled.
      const state = ended.state === 'Killed' ? 'Cancelled' : ended.state;
      return { facts: { out, ...ended, state }, next: resumeHint(world, out) };
    },
  };
}

/** `page` is the URL of the live page, or null to omit it. */
function runningStatus({ out, shown }: FoundRun, status: JobStatus__Output, page: string | null): RunStatus {
  const slow = status.cacheWarning ?? (status.slowExchange && slowExchangeText(status.slowExchange));
  const fault = status.faults.at(-1);
  const removed = fault && `${fault.trainer} on ${fault.node} was removed: [${fault.code}] ${fault.message}`;
  const warning = status.reason === bucketWaitReason ? status.message : (removed ?? slow);
  const idle = status.idle && { idleMessage: idleText(status.idle) };
  const facts = { out, running: true, ...status, ...(warning && { warning }), ...idle, ...(page !== null && { page }) };
  const words = { doing: describePhase(status), advice: adviceText(status), output: shown };
  return {
    facts,
    lines: statusLines(facts, { ...words, page: page === null ? [] : [page] }),
    line: isTerminalPhase(status.state) ? null : progressText(status),
  };
}

/** The status of a run whose coordinator is not listening yet, or has stopped listening. */
function unreachableStatus({ out, mark: { name, pid } }: FoundRun): RunStatus {
  const text = `${name} is starting or shutting down (process ${pid})`;
  return { facts: { out, running: true, name, state: 'StartingOrEnding' }, lines: [line(text)], line: text };
}

/** Shows the status until the run ends, reconnecting for as long as the coordinator's process is alive. */
async function showUntilEnded(
  run: FoundRun,
  show: (now: JobStatus__Output) => void,
  stopping: Stopping,
): Promise<void> {
  for (;;) {
    const connection = await connectToRun(run);
    const subscription = connection && subscribeToJob(connection.jobs, ({ status }) => void (status && show(status)));
    void stopping.requested.then(() => subscription?.cancel());
    const streamEnd = await subscription?.ended;
    connection?.jobs.close();
    if (streamEnd === 'whole' || stopping.isRequested || !(await readLiveness(run)).isUnderWay) return;
    await delay(reopenMilliseconds);
  }
}

/** Prints the logs of all processes. It only reads files, so it also works for a killed run. */
async function printLogs(
  world: World,
  run: FoundRun,
  { follow, trainer }: LogSelection,
  print: Printer,
): Promise<void> {
  const folder = resultFiles(run.out).logs;
  // A trainer's log may still appear while the run is active.
  const mayAppear = follow && (await readLiveness(run)).isUnderWay;
  if (trainer !== undefined && !mayAppear)
    requireLog(await processesIn(folder), trainer, ` in ${shownPath(world, folder)}`);
  const files = openLogFiles(folder, trainer ?? null);
  await printUntilOver(run, follow, async () => print(await files.read()));
}

/** Prints new lines until the run ends, or only once without `follow`. */
export async function printUntilOver(run: FoundRun, follow: boolean, printNew: () => Promise<void>): Promise<void> {
  for (;;) {
    // Check the state before reading, so that lines written during shutdown are not missed.
    const isOver = !(await readLiveness(run)).isUnderWay;
    await printNew();
    if (!follow || isOver) return;
    await delay(logsMilliseconds);
  }
}

function stepOf({ progress }: JobStatus__Output): number {
  return Number(progress?.step ?? 0);
}

/** Throws JobInvalid if the job ended first. */
function isSuspended({ state }: JobStatus__Output): boolean {
  if (!['Exporting', 'Succeeded', 'Failed', 'Cancelled'].includes(state)) return state === 'Suspended';
  throw new ThawError('JobInvalid', `not suspended, because the job ended first: ${state}`);
}

/** Polls the job's status until `predicate` returns true. `done` names the action in the timeout error. */
async function until(
  jobs: JobsClient,
  predicate: (status: JobStatus__Output) => boolean,
  done: 'suspended' | 'resumed',
): Promise<JobStatus__Output> {
  const end = performance.now() + decisionMilliseconds;
  while (performance.now() < end) {
    const status = await callCoordinator<JobStatus__Output>((options, reply) => jobs.get({}, options, reply));
    if (predicate(status)) return status;
    await delay(pollMilliseconds);
  }
  const minutes = decisionMilliseconds / 60_000;
  throw new ThawError('CoordinatorLost', `the job was not ${done} within ${minutes} minutes; see its log`);
}
