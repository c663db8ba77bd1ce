// A computation on tensors that is written down once and run often: what differs from call to call is fed from the
// call's argument, and everything else is the same each time. An engine that knows all of it before it begins can be
// several times as fast as one that is told operation by operation.

import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/model/graph.ts';

/** Makes a tensor from the argument of each call, always of one shape. */
export type Feed<Argument> = (make: (argument: Argument) => tf.Tensor) => tf.Tensor;

/** Feeds a tensor that the model holds, whatever the argument is. */
export type FeedHeld = (held: () => tf.Tensor) => tf.Tensor;

/**
 * Computes a matrix from inputs with as many rows, each row by itself, by way of a product of the first input that is
 * `columns` wide. Where that changes no bit, an engine computes some rows after the others, and never holds the whole
 * product.
 */
export type RowByRow = (
  inputs: readonly tf.Tensor[],
  columns: number,
  compute: (inputs: readonly tf.Tensor[]) => tf.Tensor,
) => tf.Tensor;

export const allRowsAtOnce: RowByRow = (inputs, _columns, compute) => compute(inputs);

/**
 * Writes a computation down and returns its outputs, float32. It may read the argument through `feed` only: a value
 * that it took in another way would stay the same in later calls.
 */
export type Build<Argument> = (feed: Feed<Argument>, rowByRow: RowByRow) => readonly tf.Tensor[];

export interface TensorFunction<Argument> {
  /** Runs the computation and returns the outputs' values. `into`: where the first of them are written. */
  run(argument: Argument, into?: readonly Float32Array[]): Float32Array[];
  dispose(): void;
}

/** Makes a tensor of its own from values that may change afterwards. */
export type Upload = (tensor: Tensor) => tf.Tensor;

/** Turns a written-down computation into one that the engine runs. */
export type Compile = <Argument>(build: Build<Argument>) => TensorFunction<Argument>;

/** Runs a computation operation by operation, as tfjs does it. */
export const operationByOperation: Compile = (build) => ({
  run(argument, into = []) {
    const outputs = tf.tidy(() => [...build((make) => make(argument), allRowsAtOnce)]);
    const values = outputs.map((output, index) => {
      const read = output.dataSync() as Float32Array;
      into[index]?.set(read);
      return into[index] ?? read;
    });
    tf.dispose(outputs);
    return values;
  },
  dispose: () => undefined,
});
