// Opens the feature source of a job's first stage in this process, as a trainer does.

import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import type { PreparedJob, PreparedStage } from '@thaw/plan/prepared-job.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import { openFeatureStore } from '@thaw/training/cache/open-store.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { programOptions } from '@thaw/training/stage/job-context.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { stageFeatures } from '@thaw/training/stage/stage-features.ts';

export async function openFeatures(prepared: PreparedJob, cacheDirectory: string) {
  const { job, graph, weights, manifest, dataRoot, stages } = prepared;
  const shards = shardTrainSet(manifest, job.data.shards);
  const context = { job, graph, source: weights, manifest, dataRoot, shards };
  const network = await loadJobModel(context, {
    onBad(samples) {
      throw new Error(JSON.stringify(samples));
    },
  });
  const counts = noFeatureCounts();
  const log = { info: () => undefined, warn: console.error };
  const store = openFeatureStore({ context, memoryBytes: 2 ** 30, cacheDirectory, counts, log });
  const board = progressBoard(newBoardBuffer());
  const trainable = (stages[0] as PreparedStage).trainable.map(({ name }) => name);
  const options = programOptions(context, { trainable, microBatch: 1 });
  const program = network.model.stageProgram(options);
  const { engine } = network;
  const { engineClass } = engine;
  const { source } = stageFeatures({ ...network, context, engineClass, store, counts, board, log }).open(
    { index: 0, stages: job.stages, cuts: widestCuts(context.graph, job.stages) },
    { program, previousTask: null },
    { checkCanceled: async () => undefined, onFull: () => undefined },
  );
  return { source, engine, options };
}
