// Loads a job's model into its engine, together with a loader for the job's samples.

import { createEngine } from '@thaw/engine/create-engine.ts';
import type { Engine, EngineModel } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { RowReader } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import { gpuLoader, loaderPool } from '../data/loader-pool.ts';
import { createRowSource, type RowSourceOptions } from '../data/row-source.ts';
import type { JobContext, JobDescription } from './job-context.ts';

export interface LoadedModel {
  readonly engine: Engine;
  readonly model: EngineModel;
  readonly reader: RowReader;
  /** Reads a block of samples in the model's input layout. */
  readonly loadBlock: LoadBlock;
  /** Number of blocks to load concurrently while the GPU computes; absent on a CPU. */
  readonly blocksAhead?: number;
}

export type SampleOptions = Pick<RowSourceOptions, 'requestDownloads' | 'lengths' | 'onBad'>;

/** Opens the engine and the loader, once per process. Throws SetupMissing or EngineUnavailable. */
export async function loadJobModel(
  context: JobContext,
  samples: SampleOptions,
  compileMode?: CompileMode,
): Promise<LoadedModel> {
  return { ...(await openJobEngine(context, compileMode)), ...(await openJobLoader(context, samples)) };
}

export async function openJobEngine(
  { job, graph, source }: JobContext,
  compileMode?: CompileMode,
): Promise<Pick<LoadedModel, 'engine' | 'model'>> {
  const { engine: kind, threads, gpus, products } = job.trainers;
  const engine = await createEngine({ kind, threads, gpus, products, compileMode });
  return { engine, model: engine.loadModel(graph, source, modalityOf(job.task).toInput(job.model.preprocessing)) };
}

export async function openJobLoader(
  { job, graph, manifest, dataRoot }: JobDescription,
  { lengths, ...samples }: SampleOptions,
): Promise<Omit<LoadedModel, 'engine' | 'model'>> {
  const modality = modalityOf(job.task);
  const settings = job.model.preprocessing;
  const { augment, copyRecipe } = job.data;
  const reader = await modality.open({ settings, augment, copyRecipe });
  const reading = { ...samples, manifest, root: dataRoot, seed: job.train.seed, blockSize: blockSizeOf(graph) };
  const sizes = { rowBytes: reader.rowBytes, ...(reader.copies && { copies: reader.copies }) };
  const pool = {
    ...reading,
    ...sizes,
    task: job.task,
    settings,
    augment,
    copyRecipe,
    cacheDirectory: lengths?.cacheDirectory,
  };
  if (job.trainers.gpus > 0) return { reader, ...gpuLoader(pool) };
  // Decoding a video takes several ffmpeg runs, which a blocked compute thread could not start.
  const rows = reader.opensFiles ? loaderPool({ ...pool, threads: 1 }) : createRowSource({ ...reading, reader });
  return { reader, loadBlock: rows.loadBlock };
}
