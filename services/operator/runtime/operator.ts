// The controller loop: caches the cluster's objects, reconciles a job whenever one of its objects changes and every few
// seconds, and applies the resulting writes. All state can be rebuilt from the API server.

import { type FineTuneJob, isRepeating } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { labels, managerName, type PodRole } from '@thaw/cluster/names.ts';
import { nameLabel } from '@thaw/cluster/watched-namespaces.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { keyOf, type Mirror, mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Facts, Problem } from '../core/facts.ts';
import { partitionByLiveness } from '../core/gone-pods.ts';
import { isLeftToOther } from '../core/other-operators.ts';
import { deploymentFacts } from '../core/pod-facts.ts';
import { reconcile } from '../core/reconcile.ts';
import { operatorAccess } from '../objects/credentials.ts';
import type { Deployment, KubernetesObject, Pod } from '../objects/kubernetes.ts';
import type { OperatorKey } from '../objects/operator-key.ts';
import type { Settings } from '../objects/settings.ts';
import type { Workload } from '../objects/workload.ts';
import { applyDecision } from './apply-decision.ts';
import { coordinatorLinks } from './coordinator-links.ts';
import { findGpuModel } from './find-gpu-model.ts';
import { preprocessingSetup } from './preprocessing.ts';
import { refusedJobs } from './refused-jobs.ts';
import { repeatJob } from './repeats.ts';
import { statusWriter } from './status-writer.ts';
import { type JobObject, runSweeps, type SweepObject } from './sweeps.ts';
import { takeovers } from './takeovers.ts';
import { workQueue } from './work-queue.ts';
import { kueueWorkloads } from './workloads.ts';

export interface OperatorOptions {
  readonly api: KubernetesApi;
  /** Reads the operator's settings, whenever a job starts. */
  readonly settings: () => Promise<Settings>;
  /** The operator's master key, from which each job's credentials are derived. */
  readonly key: OperatorKey;
  /** The only namespace whose jobs are served; null serves all. */
  readonly onlyNamespace: string | null;
  /** The namespace that this operator runs in. */
  readonly ownNamespace: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

export interface Operator {
  /** The jobs and sweeps that this operator manages. */
  jobs(): ReadonlyMap<string, FineTuneJob>;
  sweeps(): ReadonlyMap<string, FineTuneSweep>;
  /** Resolves once the existing objects have been read. */
  readonly ready: Promise<void>;
}

/** Resync interval of all jobs, for deadlines and cleanup. */
const resyncMilliseconds = 2000;
const workers = 4;

type Namespaced = Pick<FineTuneJob, 'metadata'>;

interface OwnJobs {
  isOwn(object: Namespaced): boolean;
  /** Filters `all` to the objects that this operator manages. */
  own<T extends Namespaced>(all: ReadonlyMap<string, T>): ReadonlyMap<string, T>;
  /** Resolves once the Deployments of all operators have been listed. */
  readonly filled: Promise<void>;
}

export function runOperator(options: OperatorOptions): Operator {
  const { api, settings, onlyNamespace, clock, log, signal } = options;
  const queue = workQueue({ work: (key) => reconcileKey(key), workers });
  const watched = <T extends KubernetesObject>(kind: string, changed: (object: T) => void, managed = true): Mirror<T> =>
    mirror({
      api,
      path: pathOf(kind, onlyNamespace),
      ...(managed && { labelSelector: `${labels.managedBy}=${managerName}` }),
      changed,
      log,
      signal,
    });
  const enqueueOwningJob = ({ metadata }: KubernetesObject): void => {
    const job = metadata.labels?.[labels.job];
    if (job) queue.add(`${metadata.namespace}/${job}`);
  };
  const jobs = watched<JobObject>(
    jobKind,
    (job) => {
      queue.add(keyOf(job));
      sweeps.jobChanged(job);
      const parentName = job.metadata.labels?.[labels.runOf];
      if (parentName) queue.add(`${job.metadata.namespace}/${parentName}`);
    },
    false,
  );
  const deployments = watched<Deployment>('Deployment', enqueueOwningJob);
  const pods = watched<Pod>('Pod', enqueueOwningJob);
  const { isOwn, own, filled } = ownJobs(options);
  const ready = Promise.all([jobs.filled, deployments.filled, pods.filled, filled]).then(() => undefined);
  const watch = () => watched<Workload>('Workload', enqueueOwningJob);
  const workloads = kueueWorkloads({ api, settings, onlyNamespace, clock, watch });
  const watchSweeps = (changed: (sweep: SweepObject) => void) => watched<SweepObject>(sweepKind, changed, false);
  const sweeps = runSweeps({ api, clock, log, jobs, ready, isOwn, watch: watchSweeps });
  const links = coordinatorLinks({
    access: (job) => operatorAccess(job, options.key, new Date(clock.wall())),
    log,
    changed: (key) => queue.add(key),
  });
  const taken = takeovers({
    api,
    fingerprint: options.key.fingerprint,
    ownNamespace: options.ownNamespace,
    deploymentsOf: (job) => ownedBy(deployments, job),
    written: (deployment) => deployments.put(deployment),
    monotonic: () => clock.monotonic(),
  });
  const preprocessing = preprocessingSetup({ ...options, deployments });
  const refusals = refusedJobs(() => clock.monotonic());
  const statuses = statusWriter({
    api,
    log,
    monotonic: () => clock.monotonic(),
    wall: () => clock.wall(),
    written: (job) => jobs.put(job),
  });

  const reconcileKey = async (key: string): Promise<void> => {
    await ready;
    const job = jobs.objects.get(key);
    if (!job || job.metadata.deletionTimestamp || !isOwn(job)) {
      if (job) refusals.forget(job.metadata.uid);
      taken.forget(key);
      preprocessing.forget(key);
      return links.drop(key);
    }
    if (taken.isLost(job)) return links.drop(key);
    if (refusals.isWaiting(job)) return;
    try {
      if (isRepeating(job)) {
        await statuses.write(job, await repeatJob(job, { api, jobs, now: clock.wall() }));
        return refusals.forget(job.metadata.uid);
      }
      const facts = await factsOf(job);
      const decision = reconcile(facts);
      await applyDecision(facts, decision, { ...options, deployments, links, taken, workloads, preprocessing });
      refusals.forget(job.metadata.uid);
      if (!links.isConnecting(key)) await statuses.write(job, decision.status);
      if (decision.isExpired)
        await api.remove(pathOf(jobKind, job.metadata.namespace, job.metadata.name), job.metadata);
    } catch (thrown) {
      await failed(job, thrown);
    }
  };

  const factsOf = async (job: FineTuneJob): Promise<Facts> => {
    const deploymentsByRole = ownedBy(deployments, job).map((one): [PodRole, Deployment] => {
      return [one.metadata.labels?.[labels.role] as PodRole, one];
    });
    const factsByRole = new Map(deploymentsByRole.map(([role, one]) => [role, deploymentFacts(one)]));
    const now = clock.wall();
    const isOfEarlierJob = ({ metadata: { namespace, labels: found } }: KubernetesObject): boolean => {
      const hasSameName = namespace === job.metadata.namespace && found?.[labels.job] === job.metadata.name;
      return hasSameName && found[labels.uid] !== job.metadata.uid;
    };
    const earlierPods = partitionByLiveness([...pods.objects.values()].filter(isOfEarlierJob), now).pods;
    const earlierDeployments = [...deployments.objects.values()].filter(
      (one) => isOfEarlierJob(one) && one.spec.replicas,
    );
    const isForeign = taken.isForeign(job);
    const ownPods = partitionByLiveness(ownedBy(pods, job), now);
    return {
      job,
      deployments: factsByRole,
      isForeign,
      ...ownPods,
      earlier:
        earlierPods.length > 0
          ? earlierPods.map(({ name }) => name)
          : earlierDeployments.map(({ metadata }) => metadata.name),
      coordinator: await links.facts(job, !isForeign && (factsByRole.get('coordinator')?.replicas ?? 0) > 0),
      queue: await workloads.facts(job),
      refusals: preprocessing.refusals(job),
      foundGpuModel: await findGpuModel({ job, pods: ownPods.pods }, { api, workloads }),
      now,
    };
  };

  /** Records an error in the job's status and retries with backoff, because the cause may be transient. */
  const failed = async (job: FineTuneJob, thrown: unknown): Promise<void> => {
    const isRefused = thrown instanceof ApiRefusal;
    if (isRefused && thrown.status === 404) return;
    if (isRefused && thrown.status === 409) {
      // On a conflict, read the current version directly instead of waiting for the watch.
      const { namespace, name } = job.metadata;
      return api.get<JobObject>(pathOf(jobKind, namespace, name)).then(jobs.put, () => undefined);
    }
    refusals.refused(job);
    log.warn({ job: keyOf(job as KubernetesObject & FineTuneJob), err: thrown }, 'could not reconcile a job');
    const refusal = refusalOf(thrown);
    if (refusal) await statuses.refused(job, refusal, new Date(clock.wall())).catch(() => undefined);
  };

  const timer = setInterval(() => {
    for (const key of jobs.objects.keys()) queue.add(key);
    sweeps.resync();
  }, resyncMilliseconds);
  signal.addEventListener('abort', () => {
    clearInterval(timer);
    links.close();
  });
  return { jobs: () => own(jobs.objects), sweeps: () => own(sweeps.objects), ready };
}

function ownedBy<T extends KubernetesObject>({ objects }: Mirror<T>, { metadata }: FineTuneJob): T[] {
  return [...objects.values()].filter((one) => one.metadata.labels?.[labels.uid] === metadata.uid);
}

/** The errors to show in a job's status: API server rejections and invalid operator settings. */
function refusalOf(thrown: unknown): Problem | null {
  if (thrown instanceof ApiRefusal) return thrown;
  const isSettingsError = thrown instanceof ThawError && thrown.code === 'SettingInvalid';
  return isSettingsError ? { reason: thrown.code, message: thrown.message } : null;
}

/** Watches for other operators to determine which jobs and sweeps this operator manages. */
function ownJobs({ api, log, signal, onlyNamespace, ownNamespace }: OperatorOptions): OwnJobs {
  const [path, labelSelector] = [pathOf('Deployment', onlyNamespace), `${nameLabel}=${managerName}`];
  const { objects, filled } = mirror<Deployment>({ api, path, labelSelector, changed: () => undefined, log, signal });
  const isOwn: OwnJobs['isOwn'] = ({ metadata }) => !isLeftToOther(metadata.namespace, ownNamespace, objects.values());
  return { isOwn, own: (all) => new Map([...all].filter(([, one]) => isOwn(one))), filled };
}
