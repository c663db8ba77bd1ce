// Estimates a GPU job's extraction pass, which all trainers share before training. Downloading, decoding, the frozen
// layers and storing the features overlap, so the slowest of them sets the time. Pure.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { isCachedEarlier, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { jobCosts } from '@thaw/schedule/cost-constants.ts';
import { linkSeconds, nodesFor } from '@thaw/schedule/step-time.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';
import { workspaceStoreBytes } from './feature-space.ts';
import { decodeSecondsOf } from './gpu-feeding.ts';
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
  /** The work of an epoch in which every row is a cache miss: GPU time, CPU time and downloads. */
  readonly uncached: { readonly frozenSeconds: number; readonly decodeSeconds: number; readonly fileBytes: number };
}

export function sampleWork(prepared: PreparedJob, { slowdowns }: Hardware): SampleWork {
  const { job, graph, plan } = prepared;
  const { train, validation, test } = plan.windows ?? plan.samples;
  const tested = totalTestViews(job, plan.samples) || test;
  const rowsOf = (stage: PreparedStage): number => train * viewsUsed(prepared, stage.plan) + validation + tested;
  const cuts = widestCuts(graph, job.stages);
  const fileBytes = fileBytesOf(prepared);
  const epochRows = train + validation;
  const stored = new Map<string, { readonly bytes: number; readonly precedingBytes: number }>();
  const storedBytes = (): number => sumOf([...stored.values()].map(({ bytes }) => bytes));
  const stages = prepared.stages.map((stage, index) => {
    const { partition } = stage;
    const [hasFeatures, isCached] = [readsFeatures(prepared, stage), isCachedEarlier(cuts, index)];
    const rowBytes = hasFeatures
      ? sampleBytesAt(graph, partition) / (plan.windows?.ofSample ?? 1)
      : inputValues(prepared);
    const prefixSeconds = hasFeatures ? gpuInferenceSeconds(prepared, partition.prefix) : 0;
    const rowSeconds = (prefixSeconds * (slowdowns?.[index]?.frozen ?? 1)) / jobCosts.blockFill;
    const isFresh = stage.stage.views === 'fresh';
    const bytes = isFresh ? 0 : rowsOf(stage) * rowBytes;
    const key = partition.boundary.join();
    const isReused = stored.has(key);
    const precedingBytes = stored.get(key)?.precedingBytes ?? storedBytes();
    if (index === 0 || isCached || !hasFeatures) stored.set(key, { bytes, precedingBytes });
    return {
      frozenSeconds: isCached || isFresh ? 0 : rowsOf(stage) * rowSeconds,
      bytes,
      epochBytes: epochRows * rowBytes,
      precedingBytes,
      isReused,
      uncached: {
        frozenSeconds: epochRows * rowSeconds,
        decodeSeconds: epochRows * (decodeSecondsOf(prepared) ?? 0),
        fileBytes: (fileBytes * epochRows) / (epochRows + test),
      },
    };
  });
  return {
    fileBytes,
    decodeSeconds: rowsOf(prepared.stages[0] as PreparedStage) * (decodeSecondsOf(prepared) ?? 0),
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

/** A long video counts once for all its clips. */
function fileBytesOf({ manifest }: PreparedJob): number {
  const files = new Map<string, number>();
  for (const { paths, offsets, byteLengths } of splitNames.map((split) => manifest.sets[split])) {
    for (let row = 0; row < paths.length; row++) files.set(`${offsets?.[row]} ${paths.at(row)}`, byteLengths[row] ?? 0);
  }
  return sumOf([...files.values()]);
}
