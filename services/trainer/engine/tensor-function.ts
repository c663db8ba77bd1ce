// A tensor computation that is traced once and run many times, like tf.function. Inputs that vary are fed from the
// call's argument; everything else is constant. Running the whole graph can be several times faster than eager
// execution.

import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/model/graph.ts';

/** Declares an input of fixed shape, which is created from each call's argument. */
export type Feed<Argument> = (make: (argument: Argument) => tf.Tensor) => tf.Tensor;

/** Feeds a tensor that the model owns, independent of the argument. */
export type FeedHeld = (held: () => tf.Tensor) => tf.Tensor;

/**
 * Applies a row-wise computation to inputs with equal row counts. `columns` is the output width of a matmul on the
 * first input. If results stay bitwise identical, an engine processes the rows in chunks and never materializes the
 * whole matmul output.
 */
export type RowByRow = (
  inputs: readonly tf.Tensor[],
  columns: number,
  compute: (inputs: readonly tf.Tensor[]) => tf.Tensor,
) => tf.Tensor;

export const allRowsAtOnce: RowByRow = (inputs, _columns, compute) => compute(inputs);

/**
 * Defines a computation and returns its float32 outputs. It must read the argument only through `feed`; any other value
 * becomes a constant.
 */
export type Build<Argument> = (feed: Feed<Argument>, rowByRow: RowByRow) => readonly tf.Tensor[];

export interface TensorFunction<Argument> {
  /** Runs the computation and returns the output values. `into` supplies buffers for the first outputs. */
  run(argument: Argument, into?: readonly Float32Array[]): Float32Array[];
  dispose(): void;
}

/** Creates a tensor with its own copy of the values, so the source may change afterward. */
export type Upload = (tensor: Tensor) => tf.Tensor;

/** Compiles a computation for the engine. */
export type Compile = <Argument>(build: Build<Argument>) => TensorFunction<Argument>;

/** Runs a computation eagerly, operation by operation. */
export const runEagerly: Compile = (build) => ({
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
