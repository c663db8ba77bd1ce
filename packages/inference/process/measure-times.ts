// Benchmarks a trainer on a few samples of a job: reading a sample, each stage's frozen prefix, and one shard's
// micro-batch. It neither updates weights nor caches anything.

import { availableParallelism } from 'node:os';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { stageParts } from '@thaw/graph/stages/stage-parts.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { MeasuredStage, MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { windowsIn } from '@thaw/training/cache/sample-windows.ts';
import { type JobContext, programOptions } from '@thaw/training/stage/job-context.ts';
import { type LoadedModel, loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { microBatchOf } from '@thaw/training/stage/micro-batch.ts';
import { stageModel } from '@thaw/training/stage/stage-model.ts';

/** A prepared job, with the manifest in the form that trainers fetch. */
export interface TimedJob {
  readonly compileMode?: CompileMode;
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly weights: Weights;
  readonly manifest: Uint8Array;
  readonly dataRoot: string;
  /** Set if the samples are remote. The layers are then timed on a blank block. */
  readonly readSeconds?: number | undefined;
}

/** How many runs are measured, after a first one that loads and warms up. */
const rounds = 3;

/** Measures the times, once in a process. Throws SetupMissing or EngineUnavailable. */
export async function measureTimes(job: TimedJob): Promise<MeasuredTimes> {
  const context = contextOfJob(job);
  const { manifest } = context;
  const loaded = await loadJobModel(context, { onBad: () => undefined }, job.compileMode);
  const blockSize = blockSizeOf(context.graph);
  const refs = Array.from({ length: Math.min(blockSize, manifest.sets.train.ids.length) }, (_, index): SampleRef => {
    return { set: 'train', index, view: 0 };
  });
  const windowing = modalityOf(job.job.task).windows?.(job.job.model.preprocessing);
  const windows = windowing && windowsIn(manifest, windowing);
  const block = windows ? refs.flatMap(windows.of).slice(0, blockSize) : refs;
  let input: Uint8Array = new Uint8Array(blockSize * loaded.reader.rowBytes);
  const load = async (): Promise<void> => {
    ({ input } = await loaded.loadBlock(block));
  };
  const readSeconds = job.readSeconds ?? (await seconds(load)) / block.length;
  const stages: MeasuredStage[] = [];
  for (const stage of context.job.stages) stages.push(await measureStage(context, stage, { loaded, refs, input }));
  const { threads, gpus } = job.job.trainers;
  const engineCpuShare = gpus > 0 ? 0 : Math.min(1, threads / availableParallelism());
  return {
    readSeconds,
    // Only readers that open files have a thread of their own (train/stage/load-job-model.ts).
    computingShare: loaded.reader.opensFiles ? engineCpuShare : 1,
    peakBytes: process.resourceUsage().maxRSS * 1024,
    stages,
  };
}

/** Builds the JobContext that a trainer would have. */
export function contextOfJob({ job, graph, weights, manifest: packed, dataRoot }: TimedJob): JobContext {
  const manifest = readManifest(packed);
  return { job, graph, source: weights, manifest, dataRoot, shards: shardTrainSet(manifest, job.data.shards) };
}

interface Measuring {
  readonly loaded: LoadedModel;
  readonly refs: readonly SampleRef[];
  readonly input: Uint8Array;
}

async function measureStage(
  planned: JobContext,
  stage: ResolvedStage,
  { loaded, refs, input }: Measuring,
): Promise<MeasuredStage> {
  const { context, model } = stageModel({ context: planned, model: loaded.model }, stage);
  // Until blocks are ranked, a stage may train all of them.
  const { trainable, statistics } = stageParts(context.graph, withEveryBlock(stage, context.graph));
  const { microBatch } = stage;
  const shape = { trainable, microBatch, statistics: statistics.moved };
  const program = model.stageProgram(programOptions(context, shape, stage));
  const { boundaryFloats } = program.partition;
  const rows = refs.slice(0, microBatch);
  const batch = microBatchOf(context, {
    refs: rows,
    present: rows.map(() => true),
    features: new Float32Array(microBatch * windowsOfSample(context.graph) * boundaryFloats),
    microBatch,
    epoch: 0,
  });
  const backward = (): void => {
    if (!model.device) return void program.gradients(batch);
    const computed = program.gradientsOnDevice(batch);
    computed.sums(); // waits for the device
    computed.dispose();
  };
  try {
    const frozen = await seconds(() => void program.features(input));
    return {
      frozenSeconds: frozen / blockSizeOf(context.graph),
      shardSeconds: await seconds(backward),
    };
  } finally {
    program.dispose();
  }
}

/** Returns the minimum time of several runs, which is least affected by other load on the machine. */
async function seconds(run: () => void | Promise<void>): Promise<number> {
  await run();
  let least = Number.POSITIVE_INFINITY;
  for (let round = 0; round < rounds; round++) {
    const began = performance.now();
    await run();
    least = Math.min(least, (performance.now() - began) / 1000);
  }
  return least;
}
