// Displays a running job and supervises its processes until the coordinator reports the end, the user stops the run, or
// an essential process is lost and the coordinator does not react in time. The status stream can break at any time, so
// the outcome comes from the coordinator's last message, and the final events come from the event log.

import { setTimeout as delay } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import { type ErrorCode, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import type { ReportExitRequest } from '@thaw/proto/gen/thaw/v1/ReportExitRequest.ts';
import { newEvents } from '@thaw/results/job-event.ts';
import { isTerminalPhase, type JobEnd } from '@thaw/results/phase.ts';
import { readEventLines } from '@thaw/results/run-files.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { watchJob } from '../job-control/watch-job.ts';
import { type AutoscaleOptions, createAutoscaler } from '../processes/autoscaler.ts';
import { processLostError } from '../processes/child.ts';
import type { Reason } from '../processes/exit-reason.ts';
import type { LocalRun, LostProcess } from '../processes/local-run.ts';
import { superviseProcess } from '../processes/supervise-process.ts';
import { superviseTrainers, type TrainersOptions } from '../processes/trainers.ts';
import type { RunView } from '../view/run-view.ts';

export interface FollowOutcome {
  /** How the job ended, or null if the coordinator did not report it. */
  readonly jobEnd: JobEnd | null;
  /** The lost process that ended the run. For a rejected trainer, it includes the reason for the rejection. */
  readonly lost: LostProcess | null;
}

export interface FollowOptions {
  /** The file OUT/events.jsonl. */
  readonly eventsFile: string;
  readonly view: RunView;
  readonly stopping: Stopping;
  /** The number of trainers to start, and the minimum that the job needs. */
  readonly trainers: Pick<TrainersOptions, 'wanted' | 'min'>;
  /** When the trainer count follows the coordinator's autoscaling advice. Default: a fixed count. */
  readonly autoscale?: Omit<AutoscaleOptions, 'usual'>;
}

/** How long to wait for the coordinator's diagnosis of a lost process, which is more specific than the exit status. */
const verdictMilliseconds: Partial<Record<ErrorCode, number>> = { TrainerLost: 3000, OutOfMemory: 3000 };
/** Grace period after Ctrl-C for the coordinator to save a checkpoint, end the job and notify the trainers. */
const stopMilliseconds = 20_000;
/** Deadline for reporting a process exit. If the report fails, the coordinator detects the loss itself. */
const reportMilliseconds = 30_000;

interface Refusals {
  /** Processes new event lines. */
  note(lines: readonly string[]): void;
  /** Resolves when the named trainer is rejected, or immediately if it already was. */
  of(trainer: string): Promise<Reason>;
}

export async function followJob(local: LocalRun, options: FollowOptions): Promise<FollowOutcome> {
  const { eventsFile, view, stopping } = options;
  const jobs = connectJobs(local.address, local.access);
  const refusals = trackRefusals();
  let lost: LostProcess | null = null;
  let isTerminal = false;
  let over = false;
  let lose = (_lost: LostProcess): void => undefined;
  const trainerLost = new Promise<LostProcess>((resolve) => {
    lose = resolve;
  });
  const warn = (message: string): void => view.warn(message);
  const supervision = {
    isOver: () => over || stopping.isRequested || lost !== null,
    warn,
    monotonic: realTime.monotonic,
    wait: (milliseconds: number) => delay(milliseconds, undefined, { ref: false }),
  };
  const coordinator = superviseProcess({
    ...supervision,
    first: local.coordinator,
    restart: local.startCoordinator,
    gaveReason: () => local.jobEnd() !== null,
  });
  const broker = superviseProcess({
    ...supervision,
    first: local.broker,
    restart: local.startBroker,
    gaveReason: () => false,
  });
  const brokerLost = broker.gone.then(
    ({ child, how }): LostProcess => ({ child, ...processLostError(child.exit, 'BrokerLost', how) }),
  );
  const trainers = superviseTrainers({
    ...options.trainers,
    start: local.startTrainer,
    isOver: () => over || stopping.isRequested || coordinator.isGone,
    report: ({ name, pid }, reason) => reportExit(jobs, { name, pid, reason }),
    warn,
    lose,
    ...realTime,
  });
  const autoscale =
    options.autoscale &&
    createAutoscaler((replicas) => scale(jobs, replicas), { ...options.autoscale, usual: options.trainers.wanted });
  const show = (update: JobUpdate__Output): void => {
    if (update.status) isTerminal = isTerminalPhase(update.status.state);
    view.update(update);
    refusals.note(update.events);
    trainers.update(update);
    if (update.status) autoscale?.(update.status);
  };
  const watching = watchJob(jobs, { show, isOver: () => over || coordinator.isGone });
  const cancelled = stopping.requested.then((signal) =>
    coordinator.child.stop(stopMilliseconds, signal === 'SIGINT' ? signal : 'SIGTERM'),
  );
  const loss = Promise.race([brokerLost, trainerLost]).then(async (first) => {
    // After Ctrl-C, keep waiting for the coordinator's final message even if another process exits.
    if (stopping.isRequested) return cancelled;
    if (over) return;
    trainers.close();
    lost = first;
    view.warn(first.message);
    const verdict = delay(verdictMilliseconds[first.code], null, { ref: false });
    const refusal = await Promise.race([refusals.of(first.child.name), verdict]);
    if (refusal) lost = { child: first.child, ...refusal };
    // When a job ends, the coordinator notifies the trainers before it exits.
    if (isTerminal) await coordinator.gone;
  });
  try {
    await Promise.race([coordinator.gone, loss, cancelled]);
    if (coordinator.isGone) {
      await watching.ended;
      view.update({ status: null, events: await readEventLines(eventsFile) });
      const { child, how } = await coordinator.gone;
      if (!local.jobEnd()) lost ??= { child, ...processLostError(child.exit, 'CoordinatorLost', how) };
    }
    return { jobEnd: local.jobEnd(), lost };
  } finally {
    over = true;
    trainers.close();
    watching.cancel();
    jobs.close();
  }
}

/** Reports a process exit to the coordinator, waiting for the connection if the coordinator is restarting. */
function reportExit(jobs: JobsClient, exit: ReportExitRequest): void {
  const waitForReady = new Metadata({ waitForReady: true });
  jobs.reportExit(exit, waitForReady, { deadline: Date.now() + reportMilliseconds }, () => undefined);
}

/** Requests a new trainer count. If the call fails, the coordinator repeats its advice. */
function scale(jobs: JobsClient, replicas: number): void {
  jobs.scale({ replicas }, { deadline: Date.now() + reportMilliseconds }, () => undefined);
}

const realTime: Pick<TrainersOptions, 'monotonic' | 'after'> = {
  monotonic: () => systemClock.monotonic(),
  after(milliseconds, run) {
    const timer = setTimeout(run, milliseconds);
    return () => clearTimeout(timer);
  },
};

/**
 * Tracks the trainers that the coordinator rejected, from the job's events. The rejection explains why such a trainer
 * exited better than its exit status does.
 */
export function trackRefusals(): Refusals {
  const refused = new Map<string, Reason>();
  const waiting: (() => void)[] = [];
  return {
    note(lines) {
      for (const { event } of newEvents(lines, 0)) {
        if (event.kind !== 'trainerRefused') continue;
        refused.set(event.trainer, { code: errorCodeOf(event.code), message: event.message });
      }
      for (const resolve of waiting.splice(0)) resolve();
    },
    async of(trainer) {
      for (;;) {
        const found = refused.get(trainer);
        if (found) return found;
        await new Promise<void>((resolve) => {
          waiting.push(resolve);
        });
      }
    },
  };
}
