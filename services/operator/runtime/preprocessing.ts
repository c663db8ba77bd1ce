// The writes that precede a job's preprocessing pods: a dry run of a trainer's pod, and their own Deployment. The job
// continues if either is rejected, so the rejections are kept for its status instead of being thrown.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { type PodRole, roleName } from '@thaw/cluster/names.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { Mirror } from '../adapters/mirror.ts';
import type { Facts, Problem, Refusals } from '../core/facts.ts';
import { podRefusal } from '../core/pod-facts.ts';
import type { Deployment, KubernetesObject, PodTemplate } from '../objects/kubernetes.ts';
import type { OperatorKey } from '../objects/operator-key.ts';
import { overlaid } from '../objects/overlay.ts';
import type { Settings } from '../objects/settings.ts';
import { resizedTemplate } from '../objects/trainer-size.ts';
import { makePreprocessors } from './job-objects.ts';

export interface Preprocessing {
  refusals(job: FineTuneJob): Refusals;
  /** Asks the API server whether it would admit a trainer's pod. A pod that passes is not checked again. */
  checkTrainers(facts: Facts): Promise<void>;
  /** Creates the Deployment of the preprocessing pods, without replicas. */
  create(facts: Facts): Promise<void>;
  /** Drops the records of the job with this `namespace/name`. */
  forget(key: string): void;
}

export interface PreprocessingOptions {
  readonly api: KubernetesApi;
  readonly settings: () => Promise<Settings>;
  readonly key: OperatorKey;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
  readonly deployments: Mirror<Deployment>;
}

/** Interval at which a rejected request is repeated. */
const retryMilliseconds = 30_000;
/** The statuses with which validation and admission reject an object. */
const rejections: readonly number[] = [400, 403, 422];

interface Attempt {
  readonly uid: string;
  readonly refusal: Problem | null;
  /** Monotonic time before which the request is not repeated. */
  readonly dueAt: number;
  readonly hasPassed?: boolean;
}

export function preprocessingSetup(options: PreprocessingOptions): Preprocessing {
  const { api, settings, key, clock, log, deployments } = options;
  const attempts = { trainer: new Map<string, Attempt>(), preprocessor: new Map<string, Attempt>() };
  const last = (role: keyof typeof attempts, job: FineTuneJob): Attempt | undefined => {
    const attempt = attempts[role].get(keyOf(job));
    return attempt?.uid === job.metadata.uid ? attempt : undefined;
  };
  const isDue = (role: keyof typeof attempts, job: FineTuneJob): boolean =>
    clock.monotonic() >= (last(role, job)?.dueAt ?? 0);
  const record = (
    role: keyof typeof attempts,
    job: FineTuneJob,
    refusal: Problem | null,
    waitMilliseconds: number,
  ): void =>
    void attempts[role].set(keyOf(job), {
      uid: job.metadata.uid,
      refusal,
      dueAt: clock.monotonic() + waitMilliseconds,
    });
  const deploymentOf = ({ metadata }: FineTuneJob, role: PodRole): Deployment | undefined =>
    deployments.objects.get(`${metadata.namespace}/${roleName(metadata, role)}`);

  return {
    refusals: (job) => ({
      trainer: last('trainer', job)?.refusal ?? null,
      preprocessor: last('preprocessor', job)?.refusal ?? null,
      acceptsTrainer: last('trainer', job)?.hasPassed === true,
    }),
    async checkTrainers({ job, coordinator }) {
      const [trainers, needs] = [deploymentOf(job, 'trainer'), coordinator.reported?.trainerNeeds];
      if (!trainers || !isDue('trainer', job)) return;
      const resized = needs ? resizedTemplate(trainers, job, needs, (await settings()).trainerDiskBytesMax) : {};
      try {
        await api.dryRun(podOf(trainers, resized));
        const passed = { uid: job.metadata.uid, refusal: null, dueAt: Number.POSITIVE_INFINITY, hasPassed: true };
        attempts.trainer.set(keyOf(job), passed);
      } catch (thrown) {
        // A namespace's operator can be newer than the cluster's roles.
        const lacksPermission = thrown instanceof ApiRefusal && thrown.message.includes('cannot create resource');
        if (isRejection(thrown) && !lacksPermission)
          return record('trainer', job, podRefusal(thrown.message, 'trainer'), retryMilliseconds);
        log.warn({ job: keyOf(job), err: thrown }, "could not check a trainer's pod with a dry run");
        record('trainer', job, null, lacksPermission ? Number.POSITIVE_INFINITY : retryMilliseconds);
      }
    },
    async create({ job, coordinator: { reported } }) {
      const [coordinator, needs] = [deploymentOf(job, 'coordinator'), reported?.preprocessing];
      if (!coordinator || !needs || !isDue('preprocessor', job)) return;
      try {
        await makePreprocessors(api, job, { settings: await settings(), key, needs, coordinator });
        attempts.preprocessor.delete(keyOf(job));
      } catch (thrown) {
        if (!isRejection(thrown)) throw thrown;
        record('preprocessor', job, podRefusal(thrown.message, 'preprocessor'), retryMilliseconds);
      }
    },
    forget(jobKey) {
      for (const byJob of Object.values(attempts)) byJob.delete(jobKey);
    },
  };
}

/** The pod that the Deployment would create after this patch of its template. Some policies reject a pod without an owner. */
function podOf(
  { metadata: { name, namespace, ownerReferences = [] }, spec }: Deployment,
  patch: object,
): KubernetesObject {
  const template = overlaid(spec.template, patch) as PodTemplate;
  const metadata = { ...template.metadata, name, namespace, ownerReferences };
  return { ...template, apiVersion: 'v1', kind: 'Pod', metadata };
}

function isRejection(thrown: unknown): thrown is ApiRefusal {
  return thrown instanceof ApiRefusal && rejections.includes(thrown.status);
}

function keyOf({ metadata }: FineTuneJob): string {
  return `${metadata.namespace}/${metadata.name}`;
}
