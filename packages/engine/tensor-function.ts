// A tensor computation that is traced once and run many times, like tf.function. Inputs that vary are fed from the
// call's argument; everything else is constant. Running the whole graph can be several times faster than eager
// execution.

import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { MatmulPrecision } from '@thaw/job/resolved-job.ts';
import type { DeviceTensor } from './device/device.ts';
import type { GraphOps } from './device/graph-ops.ts';
import type { Compiler } from './model/execute.ts';
import type { Node } from './tensorflow/graph.ts';
import type { Constant } from './tensorflow/tensor-memory.ts';

/**
 * Declares an input of fixed shape, which is created from each call's argument. An input with an origin comes from the
 * engine's memory, so upload() leaves it to the call.
 */
export type Feed<Argument> = (make: (argument: Argument) => tf.Tensor, origin?: Origin) => tf.Tensor;

/** A `weight` stays the same tensor until it is updated, so results that depend only on weights can be reused. */
export type Origin = 'resident' | 'weight';

/** Feeds a tensor that the model owns, independent of the argument. */
export type FeedConstant = (constant: () => tf.Tensor, origin: 'weight') => tf.Tensor;

/**
 * Applies a row-wise computation to inputs with equal row counts. `columns` is the output width of a matmul on the
 * first input. An engine may process the rows in chunks, and then never materializes the whole matmul output. On a CPU,
 * that does not change the results.
 */
export type RowByRow = (
  inputs: readonly tf.Tensor[],
  columns: number,
  compute: (inputs: readonly tf.Tensor[]) => tf.Tensor,
) => tf.Tensor;

const allRowsAtOnce: RowByRow = (inputs, _columns, compute) => compute(inputs);

/** Direct access to the graph of a computation that is traced for a device. */
export interface DeviceTrace<Argument> {
  readonly ops: GraphOps;
  /** Set if XLA compiles the backbone. Layers that are executed without it run op by op. */
  readonly compiler?: Compiler;
  /** Like Feed, for any dtype. */
  feed(make: (argument: Argument) => Constant): Node;
  nodeOf(tensor: tf.Tensor): Node;
  tensorOf(node: Node): tf.Tensor;
}

/**
 * Defines a computation and returns its float32 outputs. It must read the argument only through `feed`; any other value
 * becomes a constant.
 */
export type Build<Argument> = (
  feed: Feed<Argument>,
  rowByRow: RowByRow,
  trace: DeviceTrace<Argument> | null,
) => readonly tf.Tensor[];

export interface TensorFunction<Argument> {
  /** Runs the computation and returns the output values. `into` supplies buffers for the first outputs. */
  run(argument: Argument, into?: readonly Float32Array[]): Float32Array[];
  /** Like run(), without waiting for a device. The returned function must be called once, and returns the values. */
  start(argument: Argument): () => Float32Array[];
  /** Runs the computation and leaves its outputs in the engine. The caller disposes them. */
  call(argument: Argument, uploaded?: UploadedInputs): tf.Tensor[];
  /**
   * Moves the inputs of a later call to the device in the background. The argument's values may change as soon as this
   * returns. Returns null without a device, and before the first call.
   */
  upload(argument: Argument): Promise<UploadedInputs> | null;
  dispose(): void;
}

export interface UploadedInputs {
  /** The inputs in the order of their declaration, with gaps for the resident ones. */
  readonly tensors: readonly (DeviceTensor | undefined)[];
  dispose(): void;
}

/** Creates a tensor with its own copy of the values, so the source may change afterward. */
export type Upload = (tensor: Tensor) => tf.Tensor;

/** Fed weights that never change while a computation exists. TensorFlow on a CPU prepares copies of them for its matmuls. */
export interface FrozenMatrices {
  readonly matrices: readonly tf.Tensor[];
  /** bfloat16 applies only if the CPU has instructions for it. */
  readonly precision: MatmulPrecision;
}

/** Compiles a computation for the engine. */
export type Compile = <Argument>(build: Build<Argument>, frozen?: FrozenMatrices) => TensorFunction<Argument>;

/** Runs a computation eagerly, operation by operation. */
export const runEagerly: Compile = <Argument>(build: Build<Argument>): TensorFunction<Argument> => {
  const run: TensorFunction<Argument>['run'] = (argument, into = []) => {
    const outputs = callEagerly(build, argument);
    const values = outputs.map((output, index) => {
      const read = output.dataSync() as Float32Array;
      into[index]?.set(read);
      return into[index] ?? read;
    });
    tf.dispose(outputs);
    return values;
  };
  return {
    call: (argument) => callEagerly(build, argument),
    upload: () => null,
    run,
    start(argument) {
      const values = run(argument);
      return () => values;
    },
    dispose: () => undefined,
  };
};

function callEagerly<Argument>(build: Build<Argument>, argument: Argument): tf.Tensor[] {
  return tf.tidy(() => [...build((make) => make(argument), allRowsAtOnce, null)]);
}
