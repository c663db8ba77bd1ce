// Estimates a GPU job's extraction pass, which all trainers share before training. Downloading, decoding, the frozen
// layers and storing the features overlap, so the slowest of them sets the time. Pure.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { isCachedEarlier, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { defersTestSet, readsRecordingParts } from '@thaw/job/remote-data.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { jobCosts } from '@thaw/schedule/cost-constants.ts';
import { regularStages, stageSamples } from '@thaw/schedule/resolved-stage.ts';
import { linkSeconds, nodesFor } from '@thaw/schedule/step-time.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';
import { copySizes } from './copy-stages.ts';
import { workspaceStoreBytes } from './feature-space.ts';
import { copySecondsOf, decodeSecondsOf } from './gpu-feeding.ts';
import { type GpuLayout, type Hardware, topologyOf } from './gpu-step-time.ts';
import { gpuInferenceSeconds, inputValues, readsFeatures } from './gpu-times.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { viewsUsed } from './trainer-needs.ts';

/** The seconds that each part of the pass would take alone. */
export type PassTimes = Readonly<Record<'download' | 'decoding' | 'frozenLayers' | 'storing', number>>;

/** The work on a job's samples, which does not depend on its batches or trainers. */
export interface SampleWork {
  readonly fileBytes: number;
  /** CPU time. */
  readonly decodeSeconds: number;
  /** The bytes that the pass stores, for all stages. */
  readonly storedBytes: number;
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
  const tested = totalTestViews(job, plan.samples) || test;
  const isDeferred = defersTestSet(job);
  const rowsOf = ({ stage, plan }: PreparedStage): number => {
    const own = stageSamples({ train, validation }, stage);
    if (stage.readsCopies) return own.train + own.validation;
    return own.train * viewsUsed(prepared, plan) + own.validation + (isDeferred ? 0 : tested);
  };
  const [decodeSeconds, copySeconds] = [decodeSecondsOf(prepared) ?? 0, copySecondsOf(prepared)];
  const cuts = widestCuts(graph, job.stages);
  const epochRows = train + validation;
  const epochShare = epochRows / (epochRows + test);
  const { fileBytes, shuffledBytes } = downloadsOf(prepared);
  const stored = new Map<string, { readonly bytes: number; readonly precedingBytes: number }>();
  const storedBytes = (): number => sumOf([...stored.values()].map(({ bytes }) => bytes));
  const stages = prepared.stages.map((stage, index) => {
    const { partition } = stage;
    const [hasFeatures, isCached] = [readsFeatures(prepared, stage), isCachedEarlier(cuts, index)];
    const copying = stage.stage.readsCopies && copySeconds;
    const inputBytes = copying ? copySizes(prepared).bytesPerSample : inputValues(prepared);
    const rowBytes = hasFeatures ? sampleBytesAt(graph, partition) / (plan.windows?.ofSample ?? 1) : inputBytes;
    const prefixSeconds = hasFeatures ? gpuInferenceSeconds(prepared, partition.prefix) : 0;
    const rowSeconds = (prefixSeconds * (slowdowns?.[index]?.frozen ?? 1)) / jobCosts.blockFill;
    const isFresh = stage.stage.views === 'fresh';
    const bytes = isFresh && !copying ? 0 : rowsOf(stage) * rowBytes;
    const own = stageSamples({ train, validation }, stage.stage);
    const key = partition.boundary.join();
    const isReused = stored.has(key);
    const precedingBytes = stored.get(key)?.precedingBytes ?? storedBytes();
    if (index === 0 || isCached || !hasFeatures) stored.set(key, { bytes, precedingBytes });
    return {
      frozenSeconds: isCached || isFresh ? 0 : rowsOf(stage) * rowSeconds,
      bytes,
      epochBytes: (own.train + own.validation) * rowBytes,
      precedingBytes,
      isReused,
      viewSeconds: copying ? epochRows * copying.reading : 0,
      uncached: {
        frozenSeconds: epochRows * rowSeconds,
        decodeSeconds: epochRows * (copying ? copying.making : decodeSeconds),
        fileBytes: shuffledBytes * epochShare,
      },
    };
  });
  const copyingSeconds = copySeconds ? epochRows * (copySeconds.making - decodeSeconds) : 0;
  const last = regularStages(job.stages).at(-1);
  return {
    fileBytes: fileBytes * (isDeferred ? epochShare : 1),
    decodeSeconds: rowsOf(prepared.stages[0] as PreparedStage) * decodeSeconds + copyingSeconds,
    testDecodeSeconds: last?.readsCopies || last?.views === 'fresh' ? tested * decodeSeconds : 0,
    storedBytes: storedBytes(),
    stages,
  };
}

export function passTimes(prepared: PreparedJob, work: SampleWork, group: Hardware & GpuLayout): PassTimes {
  return {
    download: transferSeconds(work.fileBytes, prepared.remote ? 'bucket' : 'coordinator', group),
    decoding: work.decodeSeconds / (decodingCores(group) * group.gpus),
    frozenLayers: (work.stages[0]?.frozenSeconds ?? 0) / group.gpus,
    storing: transferSeconds(
      Math.min(work.storedBytes, storeBytesOf(prepared, group)),
      featureStoreOf(prepared),
      group,
    ),
  };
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
