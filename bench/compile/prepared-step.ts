// Opens the stages of a job in this process, each with one block of samples and one micro-batch.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { withGpuBlocks } from '@thaw/graph/block-size.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob, PreparedStage } from '@thaw/plan/prepared-job.ts';
import { batchOfProbe, probeSamples } from '@thaw/training/probe/probe.ts';
import { programOptions } from '@thaw/training/stage/job-context.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { stageModel } from '@thaw/training/stage/stage-model.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';

export async function prepareFolder(folder: string, set: readonly string[] = []): Promise<PreparedJob> {
  const jobText = await readFile(path.join(folder, 'job.yaml'), 'utf8');
  const prepared = await prepareJob({
    jobText,
    set,
    fileName: 'job.yaml',
    baseDir: folder,
    cacheDirectory: cacheDirectory(process.env),
    hub: hubEnvironment(process.env),
  });
  // The workloads have few samples, and stand for large datasets.
  return prepared.job.trainers.gpus > 0 ? { ...prepared, graph: withGpuBlocks(prepared.graph) } : prepared;
}

export async function openStages(prepared: PreparedJob, mode: CompileMode) {
  const shards = shardTrainSet(prepared.manifest, prepared.job.data.shards);
  const planned = { ...prepared, source: prepared.weights, shards };
  const loaded = await loadJobModel(planned, { onBad: () => undefined }, mode);
  const refs = probeSamples(planned);
  const { input } = await loaded.loadBlock(refs);
  const open = ({ stage, trainable, statistics }: PreparedStage) => {
    const { context, model } = stageModel({ context: planned, model: loaded.model }, stage);
    const { microBatch } = stage;
    const shape = { trainable: trainable.map(({ name }) => name), microBatch, statistics: statistics.moved };
    const program = model.stageProgram(programOptions(context, shape, stage));
    return { program, batch: batchOfProbe(context, refs, program.features(input), { microBatch, count: microBatch }) };
  };
  return { model: loaded.model, engineClass: loaded.engine.engineClass, input, open };
}
