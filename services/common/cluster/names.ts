// Names and labels of a job's objects on a cluster, and paths in its workspace: agreed on by the operator, which makes
// them, and the command line, which finds them.

/** The PersistentVolumeClaim of jobs that name none. */
export const defaultClaim = 'thaw';

/** Folder in which pods see the workspace. */
export const workspaceFolder = '/workspace';

/** The workspace's folder that all coordinators have as their cache. */
export const workspaceCache = 'cache';

/** Folder of a job's result, from the root of the workspace: what `out/NAME` is on a laptop. */
export function resultFolder(namespace: string, name: string): string {
  return `jobs/${namespace}/${name}`;
}

export const labels = {
  managedBy: 'app.kubernetes.io/managed-by',
  partOf: 'app.kubernetes.io/part-of',
  /** Name of the FineTuneJob. */
  job: 'thaw.dev/job',
  /** Uid of the FineTuneJob, which tells the job from an earlier one of the same name. */
  uid: 'thaw.dev/job-uid',
  role: 'thaw.dev/role',
  /** Name of the PersistentVolumeClaim, on every pod that mounts it as a workspace. */
  workspace: 'thaw.dev/workspace',
  /** Name of the FineTuneSweep, on the jobs that are its trials. */
  sweep: 'thaw.dev/sweep',
  /** Name of the FineTuneJob that repeats, on the jobs that are its runs. */
  runOf: 'thaw.dev/run-of',
} as const;

/** Labels of Kueue, which a FineTuneJob has like every kind of job that Kueue knows. */
export const kueueLabels = {
  /** Name of the LocalQueue that the job waits in. */
  queue: 'kueue.x-k8s.io/queue-name',
  /** Name of the job's WorkloadPriorityClass. */
  priorityClass: 'kueue.x-k8s.io/priority-class',
  /** Uid of the job, on a Workload, by which people find it. */
  uid: 'kueue.x-k8s.io/job-uid',
} as const;

export const annotations = {
  /** Set on a FineTuneJob or a FineTuneSweep whose user wants it to end. The value is the reason. */
  cancelled: 'thaw.dev/cancelled',
  /** Set on a trial of a sweep: where it pauses to be compared with the others. */
  pause: 'thaw.dev/pause',
  /** Set on a trial of a sweep: its values, for people. */
  settings: 'thaw.dev/settings',
  /** Set on the Deployments of a job: the fingerprint of the operator's key from which its credentials come. */
  key: 'thaw.dev/key',
  /** Set on a coordinator's Deployment: the fingerprint of the key of the operator that last took the job over. */
  takenBy: 'thaw.dev/taken-by',
  /** Set on a job that repeats: each new value begins a run, unless one is under way. */
  runNow: 'thaw.dev/run-now',
  /** Set on a run: the generation of its job whose wishes it has. */
  generation: 'thaw.dev/generation',
} as const;

/** Finds the pods of a job's trainers, as `kubectl get pods --selector` takes it. */
export function trainerSelector(uid: string): string {
  return `${labels.uid}=${uid},${labels.role}=trainer`;
}

export const managerName = 'thaw-operator';

/** The Secret in an operator's namespace from which it derives the credentials of its jobs. */
export const operatorKeyName = `${managerName}-key`;

/** The state that a coordinator reports to the operator while it cannot serve its job yet. */
export const waitingState = 'Waiting';

export type PodRole = 'coordinator' | 'broker' | 'trainer';

export const ports = {
  /** gRPC of the coordinator, with certificates. */
  coordinator: 7000,
  /**
   * gRPC of the coordinator on the loopback interface of its pod, for people who may forward a port: it can be read
   * from, and changes nothing.
   */
  view: 7001,
  /** Transfer of blobs between trainers. */
  blobs: 7002,
  /** The live page, on the loopback interface of the coordinator's pod like `view`. */
  page: 7003,
  broker: 4222,
  brokerHealth: 8222,
  metrics: 9464,
} as const;

/** Length of the longest name of a job. RFC 1035 limits the names of its Services and Pods, which begin with it. */
export const nameLengthMax = 40;

/** Digits of the uid that tell the objects of one job from those of an earlier one of its name. */
const uidDigits = 5;

export interface JobIdentity {
  readonly name: string;
  readonly uid: string;
}

/**
 * Beginning of the names of a job's objects. A name of 40 characters leaves room for what Kubernetes adds to names of
 * pods.
 */
export function baseName({ name, uid }: JobIdentity): string {
  return `${name}-${uid.replaceAll('-', '').slice(0, uidDigits)}`;
}

/** Name of the role's Deployment, Secret, Service and NetworkPolicy. */
export function roleName(job: JobIdentity, role: PodRole): string {
  return `${baseName(job)}-${role}`;
}
