// Builds the context that maps NER outputs to the words of a text.

import { modelOutput } from '@thaw/graph/model-output.ts';
import type { PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import { type NamedFile, type SampleAccess, sampleBytes } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';

/** Identity placement, for predictions without image coordinates. */
export const identityPlacement = { width: 1, height: 1, map: { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 } };

/** Returns the postprocessing context with the text's words, or undefined for tasks other than NER. */
export async function wordContext(
  { task, graph, preprocessing }: Pick<TrainedModel, 'task' | 'graph' | 'preprocessing'>,
  sample: NamedFile,
  access?: SampleAccess,
): Promise<PredictionContext | undefined> {
  if (labelRulesOf(task).textLayout !== 'words') return undefined;
  const bytes = await sampleBytes(sample, access);
  const words = (await modalityOf(task).wordsOf?.(bytes, preprocessing, graph)) ?? [];
  return { ...modelOutput(graph), size: identityPlacement, placement: identityPlacement, words };
}
