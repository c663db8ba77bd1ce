// Estimates a GPU job's extraction pass, which all trainers share before training. Downloading, decoding, the frozen
// layers and storing the features overlap, so the slowest of them sets the time. Pure.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { checkedTestStride, readsRecordingParts } from '@thaw/job/remote-data.ts';
import { jobCosts } from '@thaw/schedule/cost-constants.ts';
import { regularStages } from '@thaw/schedule/resolved-stage.ts';
import { linkSeconds, nodesFor } from '@thaw/schedule/step-time.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';
import { copySizes } from './copy-stages.ts';
import { gpuProfile } from './device-profile.ts';
import { workspaceStoreBytes } from './feature-space.ts';
import { copySecondsOf, decodeSecondsOf } from './gpu-feeding.ts';
import { type GpuLayout, type Hardware, topologyOf } from './gpu-step-time.ts';
import { inputValues, readsFeatures } from './gpu-times.ts';
import { type JobWork, jobWork, type StageWork } from './job-work.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { podCoresOf, preprocessingPods } from './preprocessing-pods.ts';

/** The seconds that each part of the pass would take alone. */
export type PassTimes = Readonly<Record<'download' | 'decoding' | 'frozenLayers' | 'storing', number>>;

interface PassWork {
  readonly fileBytes: number;
  /** CPU time. */
  readonly decodeSeconds: number;
  /** The bytes that are stored, for all stages. */
  readonly storedBytes: number;
}

/** The work on a job's samples, which does not depend on its batches or trainers. */
export interface SampleWork extends PassWork {
  readonly counts: JobWork;
  /** The part of that work that makes the compact copies, which preprocessing pods can take over. */
  readonly copying: PassWork;
  /** The CPU time to decode the test set at the end, unless the pass has cached it for the last stage. */
  readonly testDecodeSeconds: number;
  readonly stages: readonly StageFeatures[];
}

export interface StageFeatures {
  /** GPU time in the frozen layers; 0 if an earlier stage has cached their output. */
  readonly frozenSeconds: number;
  /** The size of the features or decoded samples that the stage reads, and of those that one epoch reads. */
  readonly bytes: number;
  readonly epochBytes: number;
  /** The bytes of the earlier stages' levels, which have priority in the shared store. */
  readonly precedingBytes: number;
  /** Whether an earlier stage reads the same rows. */
  readonly isReused: boolean;
  /** The CPU time to decode an epoch's views from compact copies. */
  readonly viewSeconds: number;
  /** The work of an epoch in which every row is a cache miss: GPU time, CPU time and downloads. */
  readonly uncached: { readonly frozenSeconds: number; readonly decodeSeconds: number; readonly fileBytes: number };
}

export function sampleWork(prepared: PreparedJob, { slowdowns }: Hardware): SampleWork {
  const { job, graph, plan } = prepared;
  const { train, validation, test } = plan.windows ?? plan.samples;
  const [work, profile] = [jobWork(prepared), gpuProfile(prepared, slowdowns)];
  const tested = work.testRows;
  const passTested = Math.ceil(tested / checkedTestStride(job, plan.samples.test));
  const rowsOf = (index: number): number => {
    const planned = prepared.stages[index] as PreparedStage;
    const { trainRows, validationRows, views } = work.stages[index] as StageWork;
    if (planned.stage.readsCopies && !readsFeatures(prepared, planned)) return trainRows + validationRows;
    // The head search has its own samples, few of which are in a part of the data.
    const searched = planned.stage.sampleLimit ? (plan.headSearch?.samples ?? 0) : 0;
    return trainRows * views + validationRows + searched + passTested;
  };
  const [decodeSeconds, copySeconds] = [decodeSecondsOf(prepared) ?? 0, copySecondsOf(prepared)];
  const epochRows = train + validation;
  const epochShare = epochRows / (epochRows + test);
  const { fileBytes, shuffledBytes } = downloadsOf(prepared);
  const stored = new Map<string, { readonly bytes: number; readonly precedingBytes: number }>();
  const storedBytes = (): number => sumOf([...stored.values()].map(({ bytes }) => bytes));
  const stages = prepared.stages.map((stage, index) => {
    const { partition } = stage;
    const { trainRows, validationRows, isCachedEarlier: isCached } = work.stages[index] as StageWork;
    const [hasFeatures, ownRows] = [readsFeatures(prepared, stage), trainRows + validationRows];
    const copying = stage.stage.readsCopies && copySeconds;
    const inputBytes = copying ? copySizes(prepared).bytesPerSample : inputValues(prepared);
    const rowBytes = hasFeatures ? sampleBytesAt(graph, partition) / (plan.windows?.ofSample ?? 1) : inputBytes;
    const rowSeconds = hasFeatures ? profile(stage).frozenSeconds / jobCosts.blockFill : 0;
    const isFresh = stage.stage.views === 'fresh';
    const bytes = (isFresh && !copying) || stage.stage.readsOriginals ? 0 : rowsOf(index) * rowBytes;
    const key = partition.boundary.join();
    const isReused = stored.has(key);
    const precedingBytes = stored.get(key)?.precedingBytes ?? storedBytes();
    if (index === 0 || isCached || !hasFeatures) stored.set(key, { bytes, precedingBytes });
    return {
      frozenSeconds: isCached || isFresh ? 0 : rowsOf(index) * rowSeconds,
      bytes,
      epochBytes: ownRows * rowBytes,
      precedingBytes,
      isReused,
      viewSeconds: copying && !hasFeatures ? epochRows * copying.reading : 0,
      uncached: {
        frozenSeconds: ownRows * rowSeconds,
        decodeSeconds: ownRows * (copying ? copying.making : decodeSeconds),
        // Small originals stay on the trainers' disks.
        fileBytes: stage.stage.readsOriginals ? 0 : shuffledBytes * epochShare,
      },
    };
  });
  const copying = {
    fileBytes: copySeconds ? fileBytes * epochShare : 0,
    decodeSeconds: epochRows * (copySeconds?.making ?? 0),
    storedBytes: epochRows * copySizes(prepared).bytesPerSample,
  };
  const first = prepared.stages[0] as PreparedStage;
  const rows = first.stage.readsCopies && !readsFeatures(prepared, first) ? 0 : rowsOf(0);
  const copiedRows = first.stage.readsCopies ? Math.max(0, rows - passTested) : 0;
  const testedShare = rows > 0 && tested > 0 ? passTested / tested : 0;
  /** The share of the files that the pass downloads for features, besides those for copies. */
  const originalShare = (first.stage.readsCopies ? 0 : epochShare) + testedShare * (1 - epochShare);
  const last = regularStages(job.stages).at(-1);
  return {
    counts: work,
    fileBytes: copying.fileBytes + fileBytes * originalShare,
    decodeSeconds:
      copying.decodeSeconds + copiedRows * (copySeconds?.reading ?? 0) + (rows - copiedRows) * decodeSeconds,
    copying,
    testDecodeSeconds: last?.readsCopies || last?.views === 'fresh' ? tested * decodeSeconds : 0,
    storedBytes: storedBytes(),
    stages,
  };
}

/** `pods` is the number of preprocessing pods that have made the copies. */
export function passTimes(
  prepared: PreparedJob,
  work: SampleWork,
  group: Hardware & GpuLayout,
  pods: number,
): PassTimes {
  const rest = (part: keyof PassWork): number => work[part] - (pods > 0 ? work.copying[part] : 0);
  return {
    download: transferSeconds(rest('fileBytes'), prepared.remote ? 'bucket' : 'coordinator', group),
    decoding: rest('decodeSeconds') / (decodingCores(group) * group.gpus),
    frozenLayers: (work.stages[0]?.frozenSeconds ?? 0) / group.gpus,
    storing: transferSeconds(
      Math.min(rest('storedBytes'), storeBytesOf(prepared, group)),
      featureStoreOf(prepared),
      group,
    ),
  };
}

export interface PreprocessingTime {
  readonly pods: number;
  /** The cores of all pods. */
  readonly cores: number;
  readonly seconds: number;
  readonly coreHours: number;
}

/** The number of preprocessing pods. A job on one machine has none. */
export function podsOf(prepared: PreparedJob, { gpus, placement }: GpuLayout): number {
  return placement === 'nodes' ? preprocessingPods(prepared, gpus) : 0;
}

/** Each pod is assumed to have a node's link to itself. Null if the trainers make the copies. */
export function preprocessingTime(
  prepared: PreparedJob,
  { copying }: SampleWork,
  group: Hardware & GpuLayout,
): PreprocessingTime | null {
  const pods = podsOf(prepared, group);
  if (pods === 0) return null;
  const [cores, nodes] = [
    pods * podCoresOf(prepared),
    { ...group, topology: { ...group.topology, trainersPerNode: 1 }, gpus: pods },
  ];
  const seconds =
    jobCosts.preprocessorStartSeconds +
    Math.max(
      copying.decodeSeconds / cores,
      transferSeconds(copying.fileBytes, prepared.remote ? 'bucket' : 'coordinator', nodes),
      transferSeconds(copying.storedBytes, featureStoreOf(prepared), nodes),
    );
  return { pods, cores, seconds, coreHours: (cores * seconds) / 3600 };
}

export function decodingCores(group: Hardware & GpuLayout): number {
  return Math.min(topologyOf(group, group).coresPerTrainer, loaderCoresMax);
}

/** The capacity of the shared store. On nodes, it is that of the default workspace volume. */
export function storeBytesOf({ job, sharedFolder }: PreparedJob, { placement }: GpuLayout): number {
  if (sharedFolder !== undefined) return Number.POSITIVE_INFINITY;
  return placement === 'nodes' ? workspaceStoreBytes : (job.trainers.cache?.diskBytes ?? Number.POSITIVE_INFINITY);
}

type Store = 'bucket' | 'coordinator';

export function featureStoreOf({ sharedBucket }: PreparedJob): Store {
  return sharedBucket ? 'bucket' : 'coordinator';
}

/** A bucket fills the link of every node. The coordinator has one link for all of them, and needs none on its own machine. */
export function transferSeconds(bytes: number, store: Store, group: Hardware & GpuLayout): number {
  const topology = topologyOf(group, group);
  if (store === 'bucket') return linkSeconds(bytes, topology) / nodesFor(group.gpus, topology);
  return group.placement === 'nodes' ? linkSeconds(bytes, topology) : 0;
}

/**
 * The bytes of all files, and those that shuffled cache misses download. A time range then needs its whole recording,
 * unless that is read in parts. The windows of action detection are sharded by file.
 */
function downloadsOf({ job, manifest, plan }: PreparedJob): Record<'fileBytes' | 'shuffledBytes', number> {
  const files = new Map<string, number>();
  const readsParts = readsRecordingParts(job);
  let repeatedBytes = 0;
  for (const { paths, offsets, byteLengths, timeRanges } of splitNames.map((split) => manifest.sets[split])) {
    for (let row = 0; row < paths.length; row++) {
      const [file, bytes] = [`${offsets?.[row]} ${paths.at(row)}`, byteLengths[row] ?? 0];
      const isRepeated = timeRanges && !plan.windows && files.has(file);
      if (isRepeated && !(readsParts && /\.(mp4|m4v|mov|mkv|webm)$/i.test(file))) repeatedBytes += bytes;
      files.set(file, bytes);
    }
  }
  const fileBytes = sumOf([...files.values()]);
  return { fileBytes, shuffledBytes: fileBytes + repeatedBytes };
}
