// Reconciles a recurring job. Only one run is active at a time, and any number of missed schedule times result in a
// single run. Each run decides for itself whether its model is served.

import type { FineTuneJob, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { runName, runsToRemove } from '@thaw/job/run-names.ts';
import { recordedOutcome } from '../outcome.ts';
import { activeRun, cancelReason, nextRunTime, type RepeatFacts } from './repeat-facts.ts';
import { repeatStatus } from './repeat-status.ts';

export interface RepeatDecision {
  /** Name of the run to start now, or null. */
  readonly begin: string | null;
  /** The merge patch that applies spec changes to the active run, or null if it is up to date. */
  readonly change: { readonly run: string; readonly body: object } | null;
  /** Runs whose objects are deleted. Their folders are removed by later runs. */
  readonly remove: readonly FineTuneJob[];
  /** The status once all of this is done. */
  readonly status: FineTuneJobStatus;
}

export function reconcileRepeat(facts: RepeatFacts): RepeatDecision {
  const { job, runs, now } = facts;
  const currentRun = activeRun(facts);
  const begin = !currentRun && isDue(facts) ? runName(job.metadata.name, now) : null;
  const status = repeatStatus(facts, begin);
  const names = runs.map(({ metadata }) => metadata.name);
  const old = runsToRemove(names, job.spec.repeat?.keep ?? names.length, status.repeat?.served ?? null);
  return {
    begin,
    change: currentRun ? changeOf(facts, currentRun) : null,
    remove: runs.filter((run) => old.includes(run.metadata.name) && recordedOutcome({ job: run }) !== null),
    status,
  };
}

function isDue(facts: RepeatFacts): boolean {
  const { metadata, status } = facts.job;
  const next = nextRunTime(facts);
  const runNowRequest = metadata.annotations?.[annotations.runNow];
  return (
    next !== null && (next <= facts.now || (runNowRequest !== undefined && runNowRequest !== status?.repeat?.asked))
  );
}

/** The spec is propagated only when the parent changes, so that a run can autoscale or be scaled directly. */
function changeOf(facts: RepeatFacts, { metadata }: FineTuneJob): RepeatDecision['change'] {
  const { name: run, annotations: current = {} } = metadata;
  const why = cancelReason(facts);
  if (why !== undefined) {
    const body = { metadata: { annotations: { [annotations.cancelled]: why } } };
    return current[annotations.cancelled] === undefined ? { run, body } : null;
  }
  const generation = String(facts.job.metadata.generation);
  if (current[annotations.generation] === generation) return null;
  const { suspend, activeDeadlineSeconds = null, trainers } = facts.job.spec;
  const { replicas, min, max = null, autoscale = null } = trainers;
  const spec = { suspend, activeDeadlineSeconds, trainers: { replicas, min, max, autoscale } };
  return { run, body: { metadata: { annotations: { [annotations.generation]: generation } }, spec } };
}
