// A job's network in its engine, and the job's samples as rows that it takes.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import type { RowReader } from '@thaw/common/modalities/modality.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import type { LoadBlock } from '../../cache/input-level.ts';
import { createRowSource, type RowSourceOptions } from '../../data/row-source.ts';
import { rowsBeside } from '../../data/rows-beside.ts';
import { createEngine } from '../../engine/create-engine.ts';
import type { Engine, EngineModel } from '../../engine/engine.ts';
import type { JobContext } from './job-context.ts';

export interface Network {
  readonly engine: Engine;
  readonly model: EngineModel;
  readonly reader: RowReader;
  /** Reads a block of samples as the network takes them. */
  readonly loadBlock: LoadBlock;
}

export interface NetworkSamples extends Pick<RowSourceOptions, 'samples' | 'lengths' | 'onBad'> {
  /** The cache folder, where all samples lie on this machine, so that a thread of their own may read them. */
  readonly besideWith?: string;
}

/** Opens the engine with the job's network, once in a process. Throws SetupMissing or EngineUnavailable. */
export async function openNetwork(
  { job, graph, source, manifest, dataRoot }: JobContext,
  { besideWith, ...samples }: NetworkSamples,
): Promise<Network> {
  const { engine: kind, threads, gpus, products } = job.trainers;
  const engine = await createEngine({ kind, threads, gpus, products });
  const modality = modalityOf(job.task);
  const settings = job.model.preprocessing;
  const model = engine.loadModel(graph, source, modality.toInput(settings));
  const reader = await modality.open({ settings, augment: job.data.augment });
  const { augment } = job.data;
  const reading = { manifest, root: dataRoot, seed: job.train.seed, blockSize: blockSizeOf(graph) };
  const rows =
    besideWith !== undefined && reader.opensFiles
      ? rowsBeside({
          ...{ ...reading, task: job.task, settings, augment, cacheDirectory: besideWith },
          onBad: samples.onBad,
        })
      : createRowSource({ ...reading, ...samples, reader });
  return { engine, model, reader, loadBlock: rows.loadBlock };
}
