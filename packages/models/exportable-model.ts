// A trained model with the metadata that other tools need. Every export format is written from this type.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';

export interface ExportableModel {
  readonly task: TaskName;
  /** The graph without adapters, which have been merged into the weights. */
  readonly graph: Graph;
  readonly weights: Weights;
  readonly weightsDigest: string;
  /** Class names, in the order of the outputs. */
  readonly classes: readonly string[];
  /** Input preprocessing settings. */
  readonly preprocessing: object;
  /** Temperature that divides the logits of a calibrated classifier; 1 for other models. */
  readonly temperature: number;
  /** Tokenizer files, for text models. */
  readonly tokenizer?: TokenizerFiles | undefined;
  /** The source's config.json, for transformers models. */
  readonly transformersConfig?: object | undefined;
}

/** Names the activity in the error of a failed write. */
export const doing = 'writing the model';

/** The classes as a transformers config.json lists them. */
export function labelMaps(labels: readonly string[]) {
  return {
    id2label: Object.fromEntries(labels.entries()),
    label2id: Object.fromEntries(labels.map((label, id) => [label, id])),
  };
}
