// A finished network with all that other programs have to know of it: what every exported format is written from.

import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { Graph, Weights } from '@thaw/common/model/graph.ts';
import type { TaskName } from '@thaw/common/task-names.ts';

export interface FinishedNetwork {
  readonly task: TaskName;
  /** The network without adapters, which are part of its weights now. */
  readonly graph: Graph;
  readonly weights: Weights;
  readonly weightsDigest: string;
  /** Class names, in the order of the outputs. */
  readonly classes: readonly string[];
  /** Settings by which the network reads its samples. */
  readonly preprocessing: object;
  /** The number that divides the logits of a calibrated classifier; 1 for others. */
  readonly temperature: number;
  /** Files of the tokenizer, which a network for texts has. */
  readonly tokenizer?: TokenizerFiles | undefined;
  /** Content of config.json as the source has it, for a network of transformers. */
  readonly transformersConfig?: object | undefined;
}
