// Decides whether a job on a cluster makes its compact copies on pods without GPUs, and sizes those pods (ADR 51). The
// choice does not affect the weights. It uses no measured time, so that `thaw plan` and the coordinator agree. Pure.

import { downloadScratchBytes } from '@thaw/common/data/download-budget.ts';
import { nominalSize } from '@thaw/common/data/size-factor.ts';
import { chunkCount } from '@thaw/common/features/chunk-count.ts';
import { bucketRetrySecondsDefault } from '@thaw/common/network/retry-deadline.ts';
import { coresInQuantity } from '@thaw/common/text/byte-quantity.ts';
import type { PreprocessingPlan } from '@thaw/job/job-plan.ts';
import { extractsFromCopies } from '@thaw/job/remote-data.ts';
import { defaultTopology } from '@thaw/schedule/step-time.ts';
import { copySecondsOf, typicalCopySeconds } from './gpu-feeding.ts';
import type { PreparedJob } from './prepared-job.ts';

/** Two pods fit a node with 8 cores, and one fits a node with 4, next to its system pods. */
const podCores = 3;
/** At a copy of 545 kB per core and second, this many pods write about 210 MB/s to the workspace volume. */
const podsMax = 128;
/** At a second per copy, a core needs about half an hour for this many. The core hours do not depend on the number of pods. */
const samplesPerCore = 2000;
/** Pods are used only if they save this much GPU time, and each of their cores gets at least this much work. */
const workSecondsMin = { gpu: 300, core: 30 };
/** The copies of a chunk fit in one pack, and take a pod under a minute. */
const chunkSamplesMax = 64;
const timeoutSecondsDefault = 600;
const memoryBytes = { process: 600e6, perCore: 300e6, perSample: 1200 };
const temporaryBytes = 100e6;

/** Whether trainers read the training and validation videos only through their compact copies. */
export function canPreprocess({ job }: Pick<PreparedJob, 'job'>): boolean {
  return extractsFromCopies(job);
}

/** 0 if the trainers make the copies. `trainers` is the number that the job starts with. */
export function preprocessingPods(prepared: PreparedJob, trainers = prepared.job.trainers.replicas): number {
  if (!canPreprocess(prepared)) return 0;
  return prepared.preprocessing?.replicas ?? (prepared.job.trainers.gpus > 0 ? advisedPods(prepared, trainers) : 0);
}

/** Null if the trainers make the copies. */
export function preprocessingPlan(prepared: PreparedJob): PreprocessingPlan | null {
  const { job, plan, manifest, preprocessing: given } = prepared;
  const [pods, samples] = [preprocessingPods(prepared), plan.samples.train + plan.samples.validation];
  const trainerCores = job.trainers.gpus > 0 ? defaultTopology.coresPerTrainer : job.trainers.threads;
  if (pods === 0) return null;
  return {
    pods,
    cores: podCores,
    memoryBytes: memoryBytes.process + podCores * memoryBytes.perCore + samples * memoryBytes.perSample,
    scratchBytes: temporaryBytes + downloadScratchBytes(manifest),
    samples,
    chunks: Math.max(chunkCount(samples, podCores), Math.ceil(samples / chunkSamplesMax)),
    seconds: (samples * (copySecondsOf(prepared)?.making ?? 0)) / (pods * podCoresOf(prepared)),
    trainerCores,
    timeoutSeconds: given?.timeoutSeconds ?? timeoutSecondsDefault,
    bucketRetrySeconds: job.bucket?.retrySeconds ?? bucketRetrySecondsDefault,
  };
}

/** Trainers start when nine tenths of the copies exist, so pods are started only for more than the rest. */
const missingShareMin = 0.1;

/** Whether this many missing copies are worth starting the pods. A few are missing for good, such as those of bad samples. */
export function areManyMissing(prepared: PreparedJob, plan: PreprocessingPlan, missing: number): boolean {
  const gpuSeconds = (missing * (typicalCopySeconds(prepared)?.making ?? 0)) / plan.trainerCores;
  return missing > missingShareMin * plan.samples || gpuSeconds >= workSecondsMin.gpu;
}

/** The cores on which one pod decodes. */
export function podCoresOf({ preprocessing }: PreparedJob): number {
  const { limits, requests } = preprocessing?.resources ?? {};
  return Math.max(1, Math.floor(coresInQuantity(limits?.cpu ?? requests?.cpu ?? podCores)));
}

/** The pods get twice the cores that the trainers would have, so that the job also ends sooner. */
function advisedPods(prepared: PreparedJob, trainers: number): number {
  const samples = nominalSize(prepared.plan.samples.train + prepared.plan.samples.validation);
  const { coresPerTrainer } = defaultTopology;
  const seconds = samples * (typicalCopySeconds(prepared)?.making ?? 0);
  if (seconds / coresPerTrainer < workSecondsMin.gpu) return 0;
  const cores = Math.max(samples / samplesPerCore, 2 * trainers * coresPerTrainer);
  return Math.min(podsMax, Math.ceil(Math.min(cores, seconds / workSecondsMin.core) / podCores));
}

export function preprocessingWarnings(prepared: Pick<PreparedJob, 'job' | 'preprocessing'>): string[] {
  if (!prepared.preprocessing?.replicas || canPreprocess(prepared)) return [];
  return [
    'spec.preprocessing.replicas has no effect: only a video job that trains on compact copies has preprocessing pods',
  ];
}
