// Builds the context that maps a long video's outputs to times: the number of time steps and their duration.

import type { FileRange } from '@thaw/common/data/sample-file.ts';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';

export interface VideoOutputs {
  readonly file: string | FileRange;
  readonly outputs: Float32Array;
  /** Confidence threshold. */
  readonly scoreMin?: number | undefined;
}

interface LongModel extends Pick<TrainedModel, 'task' | 'graph'> {
  readonly windowing: Windowing;
}

export async function timeContext(
  { task, graph, windowing }: LongModel,
  { file, outputs, scoreMin }: VideoOutputs,
): Promise<PredictionContext> {
  const model = modelOutput(graph);
  const timeSteps = outputs.length / model.outputs;
  const timeStepsPerWindow = (model.grid?.width ?? 1) / windowing.count;
  // A video's width is the number of seconds that its windows cover.
  const inputExtent = { width: (timeSteps / timeStepsPerWindow) * windowing.seconds, height: 1 };
  const seconds = (await modalityOf(task).secondsOf?.(file)) ?? inputExtent.width;
  return {
    ...model,
    grid: { width: timeSteps, height: 1 },
    size: { width: seconds, height: 1 },
    placement: { ...inputExtent, map: identityAffine },
    scoreMin,
  };
}
