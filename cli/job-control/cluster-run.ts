// Controls a job or sweep on a cluster by patching its custom resource, which the operator reconciles. The resource's
// status is less detailed than the coordinator's, but outlives the pods.

import { setTimeout as delay } from 'node:timers/promises';
import { conditionOf, type FineTuneJob, isRepeating, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { annotations, labels } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { trainersLimit } from '@thaw/job/schema/job.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import {
  type ClusterObject,
  isSweep,
  type ObjectRef,
  readObject,
  refuseMissing,
  resource,
} from '../cluster/cluster-job.ts';
import { jobFacts, pageOfJob, sweepFacts } from '../cluster/job-facts.ts';
import { listObjects } from '../cluster/kubectl.ts';
import { printPodLogs } from '../cluster/logs-on-cluster.ts';
import { lastRunOf } from '../cluster/repeated-runs.ts';
import { untilObject } from '../cluster/watch-object.ts';
import { oneLineStatus, statusLines } from '../view/status-lines.ts';
import { type ResumePoint, type RunHandle, type RunStatus, sweepHasNoTrainers } from './run-handle.ts';

const pollMilliseconds = 1000;

/** `found` is the resource, or null if the job does not exist. */
export function clusterRun(world: World, named: ObjectRef, found: ClusterObject | null): RunHandle {
  const { name, kubectl, resource } = named;
  const requireObject = async (): Promise<ClusterObject> => found ?? refuseMissing(named);
  /** Throws NotRunning if the run has ended. */
  const requireUnfinished = async (): Promise<ClusterObject> => {
    const object = await requireObject();
    const end = terminalCondition(object);
    if (end === null) return object;
    const how = end.type === 'Complete' ? 'has succeeded' : `ended as ${end.reason}`;
    throw new ThawError('NotRunning', `${name} is not running: it ${how}; ${downloadHint(object, 'its output')}`);
  };
  /** Patches the resource and waits for the effect. Returns null if the user interrupts the wait. */
  const patchAndWait = async (
    change: object,
    wait: (patched: ClusterObject) => Promise<ClusterObject>,
  ): Promise<ClusterObject | null> => {
    const args = ['patch', resource, name, '--type=merge', `--patch=${JSON.stringify(change)}`, '--output=json'];
    const patched = JSON.parse(await kubectl.run(args)) as ClusterObject;
    return unlessStopped(world, () => wait(patched), kubectl.close);
  };
  const until = (predicate: (now: ClusterObject) => boolean) => (patched: ClusterObject) =>
    untilObject(named, patched, predicate);
  /**
   * Returns the command that downloads the output of the job, or of a sweep's best trial. Null if there is no best
   * trial.
   */
  const resultsOf = (object: ClusterObject): string | null => {
    const job = isSweep(object) ? object.status?.best?.job : name;
    return job === undefined ? null : `${world.command} results ${job}${kubectl.flags}`;
  };
  const downloadHint = (object: ClusterObject, what: string): string => {
    const results = resultsOf(object);
    return results === null ? 'the sweep has no best trial' : `\`${results}\` downloads ${what}`;
  };
  const statusOf = (object: ClusterObject, page: readonly string[] = []): RunStatus => {
    const facts = isSweep(object) ? sweepFacts(object) : jobFacts(object);
    // A job that was rejected before it started has no output.
    const next = facts.running || object.status?.startTime === undefined ? null : resultsOf(object);
    return {
      facts,
      lines: statusLines(facts, { page, next: next === null ? [] : [next] }),
      line: oneLineStatus(facts),
    };
  };
  return {
    name,
    out: found && !isSweep(found) ? jobFacts(found).out : null,
    typed: `${name} --kube${kubectl.flags}`,
    async status() {
      const object = await requireObject();
      // A suspended job has no coordinator, and therefore no live page.
      if (isSweep(object) || object.spec.suspend || terminalCondition(object) !== null) return statusOf(object);
      const training = isRepeating(object) ? (await lastRunOf(named, object))?.found : object;
      if (!training || terminalCondition(training) !== null) return statusOf(object);
      const { url, command } = pageOfJob(kubectl, training);
      return statusOf(object, [`${url} while this command runs:`, command]);
    },
    async watch(show) {
      const object = await requireObject();
      const isOver = (now: ClusterObject): boolean => {
        const isEnded = terminalCondition(now) !== null;
        if (!isEnded) show(statusOf(now));
        return isEnded;
      };
      const last = await unlessStopped(world, () => untilObject(named, object, isOver), kubectl.close);
      return last && statusOf(last);
    },
    async logs(selection, print) {
      const run = found && !isSweep(found) && isRepeating(found) ? await lastRunOf(named, found) : null;
      await printPodLogs(world, run ?? { named, found }, selection, print);
    },
    async scale(to) {
      const object = await requireUnfinished();
      if (isSweep(object)) throw sweepHasNoTrainers(name);
      const { replicas: from, min, max = trainersLimit } = object.spec.trainers;
      if (to < min || to > max)
        throw new ThawError('JobInvalid', `found ${plural(to, 'trainer')}; expected ${min} to ${max}`);
      await kubectl.run(['scale', `${resource}/${name}`, `--replicas=${to}`]);
      return { from, isSuspended: object.spec.suspend === true };
    },
    async suspend() {
      await requireUnfinished();
      const isSuspendedOrEnded = (now: ClusterObject): boolean =>
        conditionOf(now, 'Suspended')?.status === 'True' || terminalCondition(now) !== null;
      const now = await patchAndWait({ spec: { suspend: true } }, until(isSuspendedOrEnded));
      const end = now && terminalCondition(now);
      if (end) throw new ThawError('JobInvalid', `not suspended, because the job ended first: ${end.reason}`);
      return now && resumePointOf(now);
    },
    async resume() {
      const { spec } = await requireUnfinished();
      if (!spec.suspend) throw new ThawError('JobInvalid', `${name} is not suspended`);
      const isResumed = (now: ClusterObject): boolean => conditionOf(now, 'Suspended')?.status === 'False';
      const now = await patchAndWait({ spec: { suspend: false } }, until(isResumed));
      return now && { ...resumePointOf(now), ...(!isSweep(now) && { trainersWanted: now.spec.trainers.replicas }) };
    },
    async cancel(reason) {
      await requireUnfinished();
      const metadata = { annotations: { [annotations.cancelled]: reason } };
      const now = await patchAndWait({ metadata, spec: { suspend: true } }, (patched) => untilEnded(named, patched));
      return now && { facts: statusOf(now).facts, next: downloadHint(now, 'its logs and events') };
    },
  };
}

function resumePointOf(object: ClusterObject): ResumePoint {
  return isSweep(object) ? {} : { step: object.status?.progress?.step ?? 0 };
}

/**
 * Returns the final state of `cancelled`, the patched job or sweep. Throws NotRunning if the object is deleted. The
 * operator marks a sweep as ended before it stops the trials.
 */
export function untilEnded(named: ObjectRef, cancelled: ClusterObject): Promise<ClusterObject> {
  return isSweep(cancelled)
    ? untilSweepEnded(named)
    : untilObject(named, cancelled, (job) => terminalCondition(job) !== null);
}

async function untilSweepEnded(named: ObjectRef): Promise<FineTuneSweep> {
  for (;;) {
    const sweep = await readObject<FineTuneSweep>(named);
    if (!sweep) throw new ThawError('NotRunning', `the FineTuneSweep ${named.name} was deleted`);
    if (terminalCondition(sweep) !== null && (await areTrialsOver(named))) return sweep;
    await delay(pollMilliseconds);
  }
}

async function areTrialsOver({ name, kubectl }: ObjectRef): Promise<boolean> {
  const items = await listObjects<FineTuneJob>(kubectl, resource, `--selector=${labels.sweep}=${name}`);
  return items.every((job) => terminalCondition(job) !== null);
}
