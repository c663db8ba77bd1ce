// Controls a local sweep. Its status and logs are read from its folder, and its process responds only to signals.

import { setTimeout as delay } from 'node:timers/promises';
import { sweepProgress } from '@thaw/cluster/sweep-progress.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { type SweepPlan, sweepPlan } from '@thaw/sweep/advance.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { settingsText } from '@thaw/sweep/settings-text.ts';
import { resumeHint, typedPath } from '@thaw/terminal/command/paths.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type LogFiles, matchesProcess, openLogFiles, processesIn, requireLog } from '../logs/log-files.ts';
import type { Printer } from '../logs/print-logs.ts';
import { readSweepRecord, type SweepRecord } from '../sweep/sweep-folder.ts';
import { oneLineStatus, type StatusFacts, statusLines } from '../view/status-lines.ts';
import { printUntilOver } from './local-run.ts';
import {
  defaultCancelReason,
  type LogSelection,
  type RunHandle,
  type RunStatus,
  sweepHasNoTrainers,
} from './run-handle.ts';
import { type FoundRun, notRunningError, type RunLiveness, readLiveness, untilOver } from './running-job.ts';
import { readStoppedRun } from './stopped-run.ts';

const pollMilliseconds = 1000;

export function localSweep(world: World, run: FoundRun): RunHandle {
  const { out, shown, mark } = run;
  const { name } = mark;
  const typed = typedPath(world, out);
  const next = resumeHint(world, out);
  // Cached, because the plan never changes and is comparatively slow to compute.
  let plan: SweepPlan | null = null;
  const factsAt = async (liveness: RunLiveness): Promise<StatusFacts> => {
    const record = (await readSweepRecord(out)) as SweepRecord;
    plan ??= sweepPlan(parseSweep(record), record.shape);
    return sweepFacts(out, liveness, { record, plan });
  };
  const status = async (): Promise<RunStatus> => {
    const facts = await factsAt(await readLiveness(run));
    const isResumable = !facts.running && facts.state !== 'Succeeded';
    return {
      facts,
      lines: statusLines(facts, { output: shown, next: isResumable ? [next] : [] }),
      line: oneLineStatus(facts),
    };
  };
  const notSuspended = (instead: string): Promise<never> => {
    const found = 'a local sweep can be stopped, but not suspended';
    return Promise.reject(new ThawError('NotSupported', `${found}: ${instead}`));
  };
  return {
    name,
    out,
    typed,
    status,
    watch: (show) =>
      unlessStopped(world, async (stopping) => {
        for (let last = ''; ; await delay(pollMilliseconds)) {
          const now = await status();
          if (!now.facts.running || stopping.isRequested) return now;
          const text = JSON.stringify(now.facts);
          if (text !== last) show(now);
          last = text;
        }
      }),
    logs: (selection, print) => printTrials(run, selection, print),
    scale: () => Promise.reject(sweepHasNoTrainers(name)),
    suspend: () => notSuspended(`\`${world.command} cancel ${typed}\` saves checkpoints, and then ${next}`),
    resume: () => notSuspended(next),
    async cancel(reason) {
      if (reason !== defaultCancelReason) {
        const found = 'a local sweep has no log to record a reason in';
        throw new ThawError('NotSupported', `${found}; omit --reason`);
      }
      const liveness = await readLiveness(run);
      if (!liveness.isUnderWay || liveness.mark.pid === null) throw notRunningError(world, run, liveness);
      process.kill(liveness.mark.pid, 'SIGINT');
      const facts = await factsAt({ mark: await untilOver(run), isUnderWay: false });
      // A second Ctrl-C kills the process before it records the sweep's outcome.
      return { facts: { ...facts, state: facts.state === 'Killed' ? 'Cancelled' : facts.state }, next };
    },
  };
}

interface ReadRecord {
  readonly record: SweepRecord;
  readonly plan: SweepPlan;
}

async function sweepFacts(
  out: string,
  { mark, isUnderWay }: RunLiveness,
  { record, plan }: ReadRecord,
): Promise<StatusFacts> {
  const { trials, winner, seconds } = record;
  const ended = isUnderWay ? null : await readStoppedRun(winner === null ? out : sweepFiles(out).trial(winner), mark);
  return {
    out,
    running: isUnderWay,
    ...(ended ? { ...ended, seconds } : { name: mark.name, state: 'Training' }),
    training: isUnderWay ? trials.filter(({ state }) => state === 'running').length : 0,
    ...sweepProgress(plan, record),
    trials: trials.map(({ places: _places, settings, ...trial }) => ({ ...trial, settings: settingsText(settings) })),
  };
}

/** Prints the logs of all trials, prefixing each process with its trial number: `3/trainer-0`. */
async function printTrials(run: FoundRun, { follow, trainer }: LogSelection, print: Printer): Promise<void> {
  const opened = new Map<number, LogFiles>();
  // A trial's log may still appear while the sweep is active.
  const mayAppear = follow && (await readLiveness(run)).isUnderWay;
  if (trainer !== undefined && !mayAppear) requireLog(await processesOf(run), trainer, ` in ${run.shown}`);
  await printUntilOver(run, follow, async () => {
    const { trials } = (await readSweepRecord(run.out)) as SweepRecord;
    const read = trials.map(async ({ number }) => {
      const files = opened.get(number) ?? openLogFiles(resultFiles(sweepFiles(run.out).trial(number)).logs, null);
      opened.set(number, files);
      return (await files.read()).map((line) => ({ ...line, process: `${number}/${line.process}` }));
    });
    const lines = (await Promise.all(read)).flat().sort((a, b) => a.at - b.at);
    print(lines.filter(({ process: from }) => trainer === undefined || matchesProcess(from, trainer)));
  });
}

/** Returns the prefixed names of all trial processes that have a log. */
async function processesOf({ out }: FoundRun): Promise<readonly string[]> {
  const { trials } = (await readSweepRecord(out)) as SweepRecord;
  const found = trials.map(async ({ number }) => {
    const { logs } = resultFiles(sweepFiles(out).trial(number));
    return (await processesIn(logs)).map((process) => `${number}/${process}`);
  });
  return (await Promise.all(found)).flat();
}
