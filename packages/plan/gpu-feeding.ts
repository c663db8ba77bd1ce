// Estimates the CPU cores and memory that a trainer needs to keep its GPU busy in the first stage, which decodes every
// sample. Decoding costs were measured on an AMD EPYC. Pure.

import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { podCoresMax } from '@thaw/schedule/cost-constants.ts';
import { type ClipSampling, totalFrames } from '@thaw/tasks/modalities/clips/sampling.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import {
  downloadedBytesMax,
  loaderCoresMax,
  loaderLayout,
  meanFileBytes,
} from '@thaw/tasks/modalities/loader-layout.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { jobCopyFormat } from './copy-stages.ts';
import { gpuProfile } from './device-profile.ts';
import { assumedGpu, gpuStepCost, inputValues, readsFeatures } from './gpu-times.ts';
import type { CopySeconds, PreparedJob, PreparedStage } from './prepared-job.ts';

/**
 * Approximate CPU time for H.264 at 340 x 256 (docs/benchmarks.md); manifests list neither frame sizes nor durations. Center
 * sampling costs time per frame. The other samplings also pay for each second of video between their frames.
 */
const clipSeconds = { perCenterFrame: 0.055 / 16, perFrame: 0.0006, perVideoSecond: 0.0065 } as const;
/** Rough, unfitted CPU costs of making and reading a compact copy. `thaw plan` measures them on the job's videos instead. */
const copySeconds = { decodeFactor: 1.2, encodingPerByte: 12e-9, readingPerByte: 8e-9, perRun: 0.01 } as const;
/** The assumed duration of a uniform segment, and the assumed fraction of its segment that a dense clip covers. */
const [uniformSegmentSeconds, denseCoverage] = [10, 0.5];
/** CPU time per JPEG: 7 ms for an output of 224 x 224, plus 26 ms per megabyte of the file. */
const imageSeconds = { fixed: 0.001, perOutputByte: 40e-9, perFileByte: 26e-9 } as const;

/** Leaves room for system pods on a node with 8 cores per GPU. */
const dedicatedCoresMax = 6;
/** A further core is requested only for this much decoding. */
const decodeSecondsPerCore = 60;
/** Memory of a loader thread or an ffmpeg process. */
const decoderBytes = 60e6;

export interface GpuFeeding {
  /** The GPU that the estimates assume. */
  readonly referenceGpu: string;
  /** Estimated CPU time to decode one image or clip, and to make its copy; null for texts, which one loader thread reads. */
  readonly decodeSeconds: number | null;
  /** Whether `decodeSeconds` was measured on the job's own samples. */
  readonly isDecodingMeasured: boolean;
  /** Estimated GPU time per decoded sample. */
  readonly gpuSeconds: number;
  /** Estimated CPU cores that keep one GPU busy, including one for the compute thread. */
  readonly cores: number;
  /** The cores to set aside for a trainer that cannot count on idle ones, as in a sweep or on GKE Autopilot. */
  readonly dedicatedCores: number;
  /** A trainer pod's CPU request, unless the job sets one. */
  readonly requestedCores: number;
  /** Why fewer cores are requested than `cores`; null if they are not. */
  readonly cappedBy: 'nodeSize' | 'datasetSize' | 'typicalSamples' | null;
}

export function gpuFeeding(prepared: PreparedJob): GpuFeeding {
  const { job, plan } = prepared;
  const [decodeSeconds, gpuSeconds] = [
    copySecondsOf(prepared)?.making ?? decodeSecondsOf(prepared),
    gpuSecondsOf(prepared),
  ];
  const coresFor = (seconds: number | null): number => 1 + (seconds === null ? 1 : Math.ceil(seconds / gpuSeconds));
  // A run measures nothing before it requests its pods.
  const typicalSeconds = typicalCopySeconds(prepared)?.making ?? typicalDecodeSeconds(prepared);
  const [cores, typicalCores] = [coresFor(decodeSeconds), coresFor(typicalSeconds)];
  const { train, validation, test } = plan.windows ?? plan.samples;
  const decoded = (train * distinctViews(job) + validation + test) / job.trainers.replicas;
  const worthwhile = typicalSeconds === null ? cores : Math.ceil((decoded * typicalSeconds) / decodeSecondsPerCore);
  const coresUpTo = (max: number): number => Math.max(job.trainers.threads, Math.min(typicalCores, worthwhile, max));
  const requestedCores = coresUpTo(podCoresMax);
  const cap = worthwhile < podCoresMax ? 'datasetSize' : 'nodeSize';
  const reason = requestedCores < typicalCores ? cap : 'typicalSamples';
  const cappedBy = requestedCores < cores ? reason : null;
  const isDecodingMeasured = prepared.decodeSeconds !== undefined;
  return {
    referenceGpu: assumedGpu(prepared).name,
    decodeSeconds,
    isDecodingMeasured,
    gpuSeconds,
    cores,
    dedicatedCores: coresUpTo(dedicatedCoresMax),
    requestedCores,
    cappedBy,
  };
}

/** Memory of the data loader. A pod without a CPU limit uses all cores of its node, whatever it requests. */
export function loaderBytes(prepared: PreparedJob, cores = loaderCoresMax): number {
  const modality = modalityOf(prepared.job.task);
  const [blockSize, rowBytes] = [blockSizeOf(prepared.graph), inputValues(prepared)];
  const fileBytes = meanFileBytes(prepared.manifest);
  const { threads, decoders, blocksAhead } = loaderLayout({ modality, cores, blockSize, rowBytes, fileBytes });
  const samples = Math.min(blocksAhead * blockSize, (prepared.plan.windows ?? prepared.plan.samples).train);
  const processes = modality.opensFiles ? Math.min(samples, threads * decoders) : 0;
  const downloaded = Math.min(downloadedBytesMax, samples * fileBytes);
  return Math.ceil((threads + processes) * decoderBytes + samples * rowBytes + downloaded);
}

/** CPU time to decode one image or clip; null for texts. */
export function decodeSecondsOf(prepared: PreparedJob): number | null {
  return prepared.decodeSeconds ?? typicalDecodeSeconds(prepared);
}

/** Null for a job without compact copies. */
export function copySecondsOf(prepared: PreparedJob): CopySeconds | null {
  return prepared.copySeconds ?? typicalCopySeconds(prepared, decodeSecondsOf(prepared));
}

export function typicalCopySeconds(
  prepared: PreparedJob,
  decodeSeconds = typicalDecodeSeconds(prepared),
): CopySeconds | null {
  if (decodeSeconds === null || !jobCopyFormat(prepared.job)) return null;
  const { decodeFactor, encodingPerByte, readingPerByte, perRun } = copySeconds;
  return {
    making: decodeFactor * decodeSeconds + perRun + encodingPerByte * inputValues(prepared),
    reading: perRun + readingPerByte * inputValues(prepared),
  };
}

function typicalDecodeSeconds(prepared: PreparedJob): number | null {
  const { task, model } = prepared.job;
  if (modalityOf(task).canBeInline) return null;
  const settings = model.preprocessing as ClipSettings;
  if (settings.frames) return clipDecodeSeconds(settings);
  const { fixed, perOutputByte, perFileByte } = imageSeconds;
  return fixed + perOutputByte * inputValues(prepared) + perFileByte * meanFileBytes(prepared.manifest);
}

function clipDecodeSeconds(clip: ClipSampling): number {
  if (!clip.sampling) return clip.frames * clipSeconds.perCenterFrame;
  const segmentSeconds =
    clip.sampling === 'uniform' ? uniformSegmentSeconds : clip.frames / clip.framesPerSecond / denseCoverage;
  return clip.segments * segmentSeconds * clipSeconds.perVideoSecond + totalFrames(clip) * clipSeconds.perFrame;
}

/** Decoding overlaps with the frozen prefix or, if its features are not cached, with the training step. */
function gpuSecondsOf(prepared: PreparedJob): number {
  const first = prepared.stages[0] as PreparedStage;
  const { frozenSeconds, shardSeconds: backwardSeconds } = gpuProfile(prepared)(first);
  if (readsFeatures(prepared, first)) return frozenSeconds;
  return gpuStepCost(prepared, first, { backwardSeconds, residentShare: 0 }).shardSeconds / first.stage.microBatch;
}
