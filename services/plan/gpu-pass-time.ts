// Estimates a GPU job's extraction pass, which all trainers share before training. Downloading, decoding, the frozen
// layers and storing the features overlap, so the slowest of them sets the time. Pure.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { totalTestViews } from '@thaw/common/job/total-test-views.ts';
import { loaderCoresMax } from '@thaw/common/modalities/loader-layout.ts';
import { isCachedEarlier, stageCuts } from '@thaw/common/model/stages/feature-levels.ts';
import { withEveryBlock } from '@thaw/common/model/stages/ranked.ts';
import { sampleBytesAt } from '@thaw/common/model/stored-features.ts';
import { jobCosts } from '@thaw/common/schedule/cost-constants.ts';
import { linkSeconds, nodesFor } from '@thaw/common/schedule/scale-estimate.ts';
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
}

export function sampleWork(prepared: PreparedJob, { slowdowns }: Hardware): SampleWork {
  const { job, graph, plan } = prepared;
  const { train, validation, test } = plan.windows ?? plan.samples;
  const tested = totalTestViews(job, plan.samples) || test;
  const rowsOf = (stage: PreparedStage): number => train * viewsUsed(prepared, stage.plan) + validation + tested;
  const cuts = stageCuts(
    graph,
    job.stages.map((stage) => withEveryBlock(stage, graph)),
  );
  const stored = new Map<string, number>();
  const stages = prepared.stages.map((stage, index) => {
    const { partition } = stage;
    const [hasFeatures, isCached] = [readsFeatures(prepared, stage), isCachedEarlier(cuts, index)];
    const rowBytes = hasFeatures
      ? sampleBytesAt(graph, partition) / (plan.windows?.ofSample ?? 1)
      : inputValues(prepared);
    const rowSeconds = hasFeatures && !isCached ? gpuInferenceSeconds(prepared, partition.prefix) : 0;
    if (stage.stage.views === 'fresh') return { frozenSeconds: 0, bytes: 0, epochBytes: 0 };
    const bytes = rowsOf(stage) * rowBytes;
    if (index === 0 || isCached) stored.set(partition.boundary.join(), bytes);
    const frozenSeconds = (rowsOf(stage) * rowSeconds * (slowdowns?.[index]?.frozen ?? 1)) / jobCosts.blockFill;
    return { frozenSeconds, bytes, epochBytes: (train + validation) * rowBytes };
  });
  return {
    fileBytes: fileBytesOf(prepared),
    decodeSeconds: rowsOf(prepared.stages[0] as PreparedStage) * (decodeSecondsOf(prepared) ?? 0),
    storedBytes: sumOf([...stored.values()]),
    stages,
  };
}

export function passTimes(prepared: PreparedJob, work: SampleWork, group: Hardware & GpuLayout): PassTimes {
  const cores = Math.min(topologyOf(group, group).coresPerTrainer, loaderCoresMax);
  return {
    download: transferSeconds(work.fileBytes, prepared.remote ? 'bucket' : 'coordinator', group),
    decoding: work.decodeSeconds / (cores * group.gpus),
    frozenLayers: (work.stages[0]?.frozenSeconds ?? 0) / group.gpus,
    storing: transferSeconds(work.storedBytes, featureStoreOf(prepared), group),
  };
}

/** The time to download and decode the training set once, which a stage with fresh views does in every epoch. */
export function freshEpochSeconds(prepared: PreparedJob, work: SampleWork, group: Hardware & GpuLayout): number {
  const { train, validation, test } = prepared.plan.samples;
  const { download, decoding } = passTimes(prepared, work, group);
  return (Math.max(download, decoding) * train) / (train + validation + test);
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
