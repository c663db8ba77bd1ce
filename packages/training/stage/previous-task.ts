// Measures forgetting of the previous task by running the source model's unchanged classifier on the fine-tuned
// backbone. Nothing is trained here. The program's frozen prefix is also frozen in the stage, so its features are
// computed once per sample.

import type { EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { previousTaskLoss, previousTaskSuffix } from '@thaw/graph/previous-task.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { JobContext } from './job-context.ts';

export interface PreviousTaskProgram {
  readonly program: StageProgram;
  readonly features: FeatureSource;
}

interface Opening {
  readonly stage: Pick<ResolvedStage, 'microBatch'>;
  /** Names of the weights and running statistics that the stage updates. */
  readonly changing: readonly string[];
}

/**
 * Opens the program that measures the previous task. It keeps frozen weights as they are when it opens, like the
 * stage's own program: open and dispose both together.
 */
export function openPreviousTask(
  { model, context }: { readonly model: EngineModel; readonly context: JobContext },
  graph: Graph,
  { stage, changing }: Opening,
): StageProgram {
  return model.onGraph(graph).stageProgram({
    trainable: previousTaskSuffix(graph, context.graph, changing),
    seed: context.job.train.seed,
    blockSize: blockSizeOf(context.graph),
    microBatch: stage.microBatch,
    task: 'imageClassification',
    loss: previousTaskLoss(graph),
  });
}
