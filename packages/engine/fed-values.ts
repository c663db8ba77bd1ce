// Supplies the weights that a graph receives as inputs on every call.

import type * as tf from '@tensorflow/tfjs-core';
import type { Values } from './model/affine.ts';
import type { FeedConstant } from './tensor-function.ts';

/** Returns a graph's weight lookup. All reads of a fed weight share one graph input. */
export function fedValues(value: Values, fed: ReadonlySet<string>, feed: FeedConstant): Values {
  const inputs = new Map<string, tf.Tensor>();
  return (name) => {
    if (!fed.has(name)) return value(name);
    const known = inputs.get(name);
    // A layer may dispose a weight after reading it, so a second layer with tied weights needs a new input.
    const input = known && !known.isDisposed ? known : feed(() => value(name), 'weight');
    inputs.set(name, input);
    return input;
  };
}
