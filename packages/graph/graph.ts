// The model graph: the imported architecture with its new head, without weight values. The coordinator plans with it,
// trainers execute it and exporters serialize it. Layers are identified by path, such as `backbone/block_16_expand` or
// `head/dense`; layers of a nested model are `backbone/outer/inner`.

import type { Layer } from './layers/layer.ts';

/** Version of the JSON form in which a graph is stored as an artifact. */
export const graphVersion = 1;

export interface Graph {
  readonly version: typeof graphVersion;
  /**
   * The layers in topological order: a layer's inputs come before it. There is exactly one InputLayer and one output.
   */
  readonly layers: readonly Layer[];
  readonly input: string;
  readonly output: string;
  /**
   * Path of a layer that supplies loss targets, such as the token IDs for next-token prediction. Its output crosses
   * every cache boundary.
   */
  readonly targets?: string;
  /** The LoRA adapters, if any. */
  readonly adapters?: readonly Adapter[];
  /** Samples per inference batch, if a GPU runs larger ones than the default (block-size.ts). Exports omit it. */
  readonly blockSize?: number;
}

/** A LoRA adapter (Hu et al., 2021): y = W x + scale * B A x, where A and B have a low rank. */
export interface Adapter {
  /** Path of the base layer. */
  readonly layer: string;
  /** The adapter's rank: the outputs of A, which are the inputs of B. */
  readonly rank: number;
  /** The LoRA scaling factor, alpha / rank. */
  readonly scale: number;
}

/** A run of weighted layers between two single-tensor cut points. Blocks are listed from input to output. */
export interface Block {
  readonly name: string;
  readonly layers: readonly string[];
}

/** A stage's split of the model into a frozen prefix and a trained suffix. */
export interface Partition {
  /** Layers that are computed once for each sample and view, in inference mode. */
  readonly prefix: readonly string[];
  /** Layers that are computed in every step, with gradients. */
  readonly suffix: readonly string[];
  /** Layers whose outputs go from the prefix to the suffix, in the graph's order. */
  readonly boundary: readonly string[];
  /** The number of floats per sample at the cache boundary. */
  readonly boundaryFloats: number;
  /** Set if the stage rounds its features to float16. */
  readonly isHalf?: true;
}
