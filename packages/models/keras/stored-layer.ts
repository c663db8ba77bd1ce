// A layer's weights as stored in a Keras file, before they are matched to a graph.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { numberedName } from '@thaw/graph/keras-name.ts';

export interface StoredLayer {
  /**
   * Layer name, prefixed with its enclosing models: `conv1`, `backbone/conv1`. Null in early Keras 3 files, which
   * stored only per-class counters.
   */
  readonly name: string | null;
  /** Keras class in snake case (`conv2d`, `batch_normalization`); null if the file does not store it. */
  readonly kind: string | null;
  /** Index among the layers of this class in its model; 0 if the file has no counters. */
  readonly counter: number;
  /** Location of the layer in the file, for error messages. */
  readonly location: string;
  /** The layer's weights in the file's order, which is Keras' own. */
  readonly arrays: readonly StoredArray[];
}

export interface StoredArray {
  /** Name of the weight: `kernel`, `moving_mean`. Keras 3 has only numbers: `0`, `1`. */
  readonly name: string;
  readonly tensor: Tensor;
}

/**
 * A class name in snake case as Keras writes it: Conv2D is conv2d, BatchNormalization batch_normalization, ReLU re_lu.
 */
export function snakeCase(className: string): string {
  return className
    .replace(/\W+/g, '')
    .replace(/(.)([A-Z][a-z]+)/g, '$1_$2')
    .replace(/([a-z])([A-Z])/g, '$1_$2')
    .toLowerCase();
}

/** The name that Keras gives to a layer without one, as keras.src.utils.naming.auto_name does. */
export function autoName(counts: Map<string, number>, kind: string): string {
  return numberedName(counts, snakeCase(kind));
}

/** Splits a name into base and counter: `conv2d_3` is `conv2d` and 3, `conv2d` is `conv2d` and 0. */
export function splitCounter(name: string): { readonly base: string; readonly counter: number } {
  const [, base = name, counter = '0'] = /^(.*?)_(\d+)$/.exec(name) ?? [];
  return { base, counter: Number(counter) };
}

export function lastName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
