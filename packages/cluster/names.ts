// Names and labels of a job's Kubernetes objects, and paths in its workspace. Shared by the operator, which creates the
// objects, and the CLI, which looks them up.

/** The PersistentVolumeClaim of jobs that name none. */
export const defaultClaim = 'thaw';

/** Mount path of the workspace in pods. */
export const workspaceFolder = '/workspace';

/** The workspace folder that all coordinators use as their cache. */
export const workspaceCache = 'cache';

/** A job's output folder, relative to the workspace root. The local equivalent is `out/NAME`. */
export function resultFolder(namespace: string, name: string): string {
  return `jobs/${namespace}/${name}`;
}

export const labels = {
  managedBy: 'app.kubernetes.io/managed-by',
  partOf: 'app.kubernetes.io/part-of',
  /** Name of the FineTuneJob. */
  job: 'thaw.dev/job',
  /** UID of the FineTuneJob, which distinguishes it from an earlier job with the same name. */
  uid: 'thaw.dev/job-uid',
  role: 'thaw.dev/role',
  /** Name of the PersistentVolumeClaim, on every pod that mounts it as a workspace. */
  workspace: 'thaw.dev/workspace',
  /** Name of the FineTuneSweep, on the jobs that are its trials. */
  sweep: 'thaw.dev/sweep',
  /** Name of the recurring FineTuneJob, on the jobs that are its runs. */
  runOf: 'thaw.dev/run-of',
} as const;

/** Kueue's standard job labels, which also apply to a FineTuneJob. */
export const kueueLabels = {
  /** Name of the LocalQueue that the job waits in. */
  queue: 'kueue.x-k8s.io/queue-name',
  /** Name of the job's WorkloadPriorityClass. */
  priorityClass: 'kueue.x-k8s.io/priority-class',
  /** UID of the job, set on its Workload for lookup. */
  uid: 'kueue.x-k8s.io/job-uid',
} as const;

export const annotations = {
  /** Set on a FineTuneJob or FineTuneSweep to cancel it. The value is the reason. */
  cancelled: 'thaw.dev/cancelled',
  /** Set on a trial of a sweep: where it pauses to be compared with the others. */
  pause: 'thaw.dev/pause',
  /** Set to `true` on a FineTuneJob that may resume on an engine with different results. */
  allowEngineChange: 'thaw.dev/allow-engine-change',
  /** Set to `true` on a FineTuneJob that starts over instead of continuing an earlier job with its name. */
  overwrite: 'thaw.dev/overwrite',
  /** Set on a sweep trial: its hyperparameter values, for display. */
  settings: 'thaw.dev/settings',
  /** Set on a job's Deployments: the fingerprint of the operator key (`operatorKeyName`) behind its credentials. */
  key: 'thaw.dev/key',
  /** Set on a coordinator's Deployment: the fingerprint of the key of the operator that last took the job over. */
  takenBy: 'thaw.dev/taken-by',
  /** Set on the trainers' Deployment and new pods: faulty nodes that are excluded, and those that are allowed again. */
  avoidedNodes: 'thaw.dev/avoided-nodes',
  retriedNodes: 'thaw.dev/retried-nodes',
  /** Set with `avoidedNodes`: why the coordinator refused a trainer on one of them. */
  engineRefusal: 'thaw.dev/engine-refusal',
  /** Set on the trainers' Deployment and new pods: the node label of the job's GPU model, which they require. */
  gpuModel: 'thaw.dev/gpu-model',
  /** Set on a recurring job: each new value starts a run, unless one is in progress. */
  runNow: 'thaw.dev/run-now',
  /** Set on a run: the generation of the recurring job whose spec it reflects. */
  generation: 'thaw.dev/generation',
} as const;

/** Label selector for a job's trainer pods. */
export function trainerSelector(uid: string): string {
  return `${labels.uid}=${uid},${labels.role}=trainer`;
}

export const managerName = 'thaw-operator';

/** The Secret in an operator's namespace from which it derives the credentials of its jobs. */
export const operatorKeyName = `${managerName}-key`;

/** The state that a coordinator reports to the operator while it cannot serve its job yet. */
export const waitingState = 'Waiting';

/** The roles that every job has a Deployment for. */
export const requiredRoles = ['broker', 'coordinator', 'trainer'] as const;
export type RequiredRole = (typeof requiredRoles)[number];
export type PodRole = RequiredRole | 'preprocessor';

export const ports = {
  /** gRPC of the coordinator, with certificates. */
  coordinator: 7000,
  /** The coordinator's read-only gRPC service on its pod's loopback interface, for users who may port-forward. */
  view: 7001,
  /** Transfer of blobs between trainers. */
  blobs: 7002,
  /** The live page, on the loopback interface of the coordinator's pod like `view`. */
  page: 7003,
  /** The nats-server in a trainer's pod, which receives gradients from other trainers. */
  gradients: 7004,
  broker: 4222,
  brokerHealth: 8222,
  metrics: 9464,
} as const;

/** Length of the longest name of a job. RFC 1035 limits the names of its Services and Pods, which begin with it. */
export const nameLengthMax = 40;

/** Number of UID digits that distinguish a job's objects from those of an earlier job with the same name. */
const uidDigits = 5;

export interface JobIdentity {
  readonly name: string;
  readonly uid: string;
}

/** Name prefix of a job's objects. A 40-character job name leaves room for Kubernetes' pod name suffixes. */
export function baseName({ name, uid }: JobIdentity): string {
  return `${name}-${uid.replaceAll('-', '').slice(0, uidDigits)}`;
}

/** Name of the role's Deployment, Secret, Service and NetworkPolicy. */
export function roleName(job: JobIdentity, role: PodRole): string {
  return `${baseName(job)}-${role}`;
}

/**
 * Whether a resource is a GPU, a MIG instance or a shared GPU. Administrators choose such names freely, so only the usual
 * names of network adapters are excluded.
 */
export function isGpuName(name: string): boolean {
  const isAdapter = /hostdev|sriov|rdma|roce|infiniband|mlnx|mlx|[/_-](ib|nic|net|vf)s?([\d_-]|$)/i.test(name);
  return name.startsWith('nvidia.com/') && !isAdapter;
}
