// Test fixtures: the observed state of a job with two active trainers, with overrides.

import {
  type ConditionType,
  conditionOf,
  type FineTuneJob,
  type FineTuneJobStatus,
} from '@thaw/cluster/fine-tune-job.ts';
import type { PodRole } from '@thaw/cluster/names.ts';
import { apiVersion, type JobSpec, jobKind, jobSchema } from '@thaw/job/schema/job.ts';
import type { CoordinatorStatus, Facts, GonePod, PodFacts } from '../core/facts.ts';

export const startedAt = new Date('2026-01-01T00:00:00Z').getTime();

const spec = {
  task: 'imageClassification',
  model: { source: 'example:nsfwjs-mobilenet-v2' },
  data: { source: 'example:mnist-digits', shards: 8 },
  train: { optimizer: { sgd: { learningRate: 1 } }, schedule: { preset: 'full', epochs: 1 } },
  trainers: { replicas: 2, max: 8 },
};

export function aJob(changes: Partial<JobSpec> = {}, status?: FineTuneJobStatus): FineTuneJob {
  const parsed = jobSchema.parse({ apiVersion, kind: jobKind, metadata: { name: 'digits' }, spec });
  return {
    apiVersion,
    kind: jobKind,
    metadata: {
      name: 'digits',
      namespace: 'team',
      uid: '0a1b2c3d-0000-4000-8000-000000000000',
      generation: 3,
      resourceVersion: '7',
      creationTimestamp: new Date(startedAt).toISOString(),
    },
    spec: { ...parsed.spec, ...changes },
    ...(status && { status }),
  };
}

export function annotated(annotations: Readonly<Record<string, string>>, job = aJob()): FineTuneJob {
  return { ...job, metadata: { ...job.metadata, annotations } };
}

/** A condition in a line, as in `False Suspended: spec.suspend is true`. */
export function conditionText(of: Pick<FineTuneJobStatus, 'conditions'>, type: ConditionType): string {
  const { status, reason, message } = conditionOf({ status: of }, type) ?? {};
  return `${status} ${reason}: ${message}`;
}

export function aPod(role: PodRole, changes: Partial<PodFacts> = {}): PodFacts {
  return {
    name: `digits-0a1b2-${role}-x`,
    role,
    isReady: true,
    isRunning: true,
    isDeleting: false,
    restarts: 0,
    exitedSoonAfterStart: false,
    awaitsWorkspace: false,
    problem: null,
    ...changes,
  };
}

export function aGonePod(role: PodRole, changes: Partial<GonePod> = {}): GonePod {
  return {
    name: `digits-0a1b2-${role}-gone`,
    role,
    at: startedAt + 50_000,
    exitedSoonAfterStart: true,
    isOverLimit: false,
    problem: { reason: 'Evicted', message: 'The node was low on resource: memory.' },
    ...changes,
  };
}

const defaultStatus: CoordinatorStatus = {
  state: 'Training',
  reason: '',
  message: 'training head',
  trainersReady: 2,
  trainersWanted: 2,
  trainersAsked: 2,
  trainersMax: 8,
  advice: null,
  slowExchange: null,
  weightsDigest: '',
  trainerNeeds: null,
  standing: null,
  serving: null,
  progress: {
    phase: 'compute',
    phaseRatio: 0,
    stageName: 'head',
    epochInStage: 1,
    step: 40,
    ratio: 0.251,
    remainingSeconds: 4790,
    metrics: { loss: 0.5 },
  },
};

/** A job that may have preprocessing pods. */
export function aVideoJob(changes: Partial<JobSpec> = {}, status?: FineTuneJobStatus): FineTuneJob {
  return aJob({ task: 'videoClassification', trainers: { ...aJob().spec.trainers, gpus: 1 }, ...changes }, status);
}

export type Copying = Partial<NonNullable<CoordinatorStatus['preprocessing']>>;

/** The status of a coordinator that holds its trainers while three preprocessing pods work. */
export function whileCopying(changes: Copying = {}) {
  const pods = { podsWanted: 3, podsWorking: 3, holdsTrainers: true, samplesDone: 420, samples: 1000, fallback: '' };
  const needs = { cores: 8, memoryBytes: 2 ** 31, scratchBytes: 2 ** 30 };
  return { state: 'Gathering', trainersReady: 0, trainersWanted: 2, preprocessing: { ...pods, ...needs, ...changes } };
}

export interface SomeFacts extends Partial<Omit<Facts, 'deployments' | 'coordinator'>> {
  readonly replicas?: Partial<Record<PodRole, number>>;
  /** The coordinator's status, or null if it is unreachable. */
  readonly says?: Partial<CoordinatorStatus> | null;
}

export function someFacts({ replicas, says = {}, ...changes }: SomeFacts = {}): Facts {
  const counts = { broker: 1, coordinator: 1, trainer: 2, ...replicas };
  return {
    job: aJob(),
    deployments: new Map(
      Object.entries(counts).map(([role, count]) => [role as PodRole, { replicas: count, refusal: null }]),
    ),
    pods: [aPod('broker'), aPod('coordinator'), aPod('trainer'), aPod('trainer', { name: 'digits-0a1b2-trainer-y' })],
    coordinator:
      says === null
        ? { reported: null, isReachable: false }
        : { reported: { ...defaultStatus, ...says }, isReachable: true },
    isForeign: false,
    gone: [],
    earlier: [],
    queue: null,
    now: startedAt + 60_000,
    ...changes,
  };
}
