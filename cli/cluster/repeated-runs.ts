// Finds and starts the runs of a recurring job on a cluster.

import { conditionOf, type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { ulid } from 'ulid';
import { type ObjectRef, readJob, refuseMissing } from './cluster-job.ts';
import { untilObject } from './watch-object.ts';

export interface RepeatedRun {
  readonly named: ObjectRef;
  /** The run's object, or null if it was deleted. */
  readonly found: FineTuneJob | null;
}

/** The newest run; null before the first one. */
export async function lastRunOf(named: ObjectRef, { status }: FineTuneJob): Promise<RepeatedRun | null> {
  const name = status?.repeat?.lastRun;
  return name === undefined ? null : { named: { ...named, name }, found: await readJob({ ...named, name }) };
}

/** Returns the active run, starting one if necessary. Throws JobInvalid if no run can start. */
export async function runNow(named: ObjectRef, job: FineTuneJob): Promise<{ named: ObjectRef; found: FineTuneJob }> {
  const { kubectl, name, resource } = named;
  const { isUnderWay = false, lastRun: before } = job.status?.repeat ?? {};
  if (!isUnderWay && before !== undefined && !job.spec.suspend) {
    await kubectl.run(['annotate', resource, name, `${annotations.runNow}=${ulid()}`, '--overwrite']);
  }
  const hasRun = ({ status }: FineTuneJob): boolean => isUnderWay || status?.repeat?.lastRun !== before;
  const now = await untilObject(named, job, (one) => hasRun(one) || blockingReason(one) !== null);
  const run = hasRun(now) ? await lastRunOf(named, now) : null;
  if (!run) throw new ThawError('JobInvalid', `${name} cannot start a run: ${blockingReason(now)}`);
  return { named: run.named, found: run.found ?? (await refuseMissing(run.named)) };
}

/** Explains why no run can start, or returns null if nothing is known to block it. */
function blockingReason(job: FineTuneJob): string | null {
  const { reason, message = '', observedGeneration } = terminalCondition(job) ?? conditionOf(job, 'Running') ?? {};
  const isCurrent = observedGeneration === job.metadata.generation;
  return isCurrent && reason !== 'Scheduled' ? message : null;
}
