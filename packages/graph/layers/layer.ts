// A layer of a model graph, and the description of its weights.

export interface Layer {
  readonly path: string;
  /** Keras class name: Conv2D, DepthwiseConv2D, BatchNormalization, Dense, … */
  readonly kind: string;
  /** The layer's Keras config, with keys in snake_case as in the file. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Paths of the layers whose outputs are the inputs, in order. */
  readonly inputs: readonly string[];
  readonly weights: readonly WeightSpec[];
  /** Output shape of one sample, without the batch axis: [height, width, channels] or [features]. */
  readonly outputShape: readonly number[];
  /** Dropout on the layer's output, applied only outside the frozen prefix. */
  readonly dropout?: Dropout;
}

export interface Dropout {
  /** The dropout probability, above 0. Attention applies it to the attention weights instead of the output. */
  readonly rate: number;
  /** Set for stochastic depth, which drops a sample's whole output. */
  readonly isWhole?: true;
}

export interface WeightSpec {
  /** The layer's path, '/' and the weight's name: `backbone/Conv1/kernel`. Unique in the graph. */
  readonly name: string;
  readonly shape: readonly number[];
  readonly role: WeightRole;
}

/**
 * A weight's role. Moving statistics belong to batch normalization and get no gradients; weight decay and L2 apply only
 * to kernels.
 */
export type WeightRole = 'kernel' | 'bias' | 'gamma' | 'beta' | 'movingMean' | 'movingVariance';
