// Activation checkpointing (Chen et al., 2016). The forward pass keeps only the outputs of a few layers, and the backward
// pass recomputes the layers between them, one part at a time.

import * as tf from '@tensorflow/tfjs-core';
import type { Operation } from './model/execute.ts';
import type { DeviceTrace } from './tensor-function.ts';

type Tensors = ReadonlyMap<string, tf.Tensor>;

export interface CheckpointedPass {
  readonly operations: readonly Operation[];
  /** Cut points of the model. Those that a head search has removed are ignored. */
  readonly checkpoints: readonly string[];
  readonly trainable: Tensors;
  readonly trace: Pick<DeviceTrace<unknown>, 'ops' | 'nodeOf' | 'tensorOf'>;
  /** Runs some operations on the previous part's output, with these values for their trainable weights. */
  run(operations: readonly Operation[], inputs: Tensors, weights: Tensors): Tensors;
  /** Called once, with the outputs of the last part. */
  lossOf(outputs: Tensors): tf.Scalar;
}

/** Returns the gradients in the order of `trainable`. */
export function checkpointedGradients(pass: CheckpointedPass): tf.Tensor[] {
  const { trainable, trace, run, lossOf } = pass;
  const parts: Operation[][] = [[]];
  for (const operation of pass.operations) {
    parts.at(-1)?.push(operation);
    if (pass.checkpoints.includes(outputOf(operation))) parts.push([]);
  }
  const trainedIn = (operations: readonly Operation[]): string[] =>
    operations.flatMap(weightNames).filter((name) => trainable.has(name));
  const firstTrained = parts.findIndex((part) => trainedIn(part).length > 0);
  const gradients = new Map<string, tf.Tensor>();

  /** Computes the gradients of the parts from `index` on, and returns that of their input. */
  const backward = (index: number, input: Tensors): tf.Tensor | undefined => {
    const operations = parts[index] as Operation[];
    const end = outputOf(operations.at(-1) as Operation);
    const forward = (): Tensors => new Map([[end, run(operations, input, trainable).get(end) as tf.Tensor]]);
    const dy = index < parts.length - 1 ? backward(index + 1, forward()) : undefined;
    if (index < firstTrained) return undefined;
    const names = trainedIn(operations);
    const keys = [...input.keys(), ...names];
    const values = [...input.values(), ...names.map((name) => trainable.get(name) as tf.Tensor)];
    const recompute = (...given: tf.Tensor[]): tf.Tensor => {
      const entries = keys.map((key, i) => [key, given[i] as tf.Tensor] as const);
      const outputs = run(operations, new Map(entries.slice(0, input.size)), new Map(entries.slice(input.size)));
      return dy ? (outputs.get(end) as tf.Tensor) : lossOf(outputs);
    };
    const found = tf.grads(recompute)(dy ? values.map((value) => after(trace, value, dy)) : values, dy);
    for (const [i, name] of names.entries()) gradients.set(name, found[input.size + i] as tf.Tensor);
    return found[0];
  };

  backward(0, new Map());
  return Array.from(trainable.keys(), (name) => gradients.get(name) as tf.Tensor);
}

/** A tensor that is not available before `first`. TensorFlow would otherwise merge both forward passes into one. */
function after(trace: CheckpointedPass['trace'], tensor: tf.Tensor, first: tf.Tensor): tf.Tensor {
  const whole = { begin: tensor.shape.map(() => 0), size: tensor.shape };
  return trace.tensorOf(trace.ops.graph.slice(trace.nodeOf(tensor), whole, trace.nodeOf(first)));
}

function outputOf({ layer, normalization }: Operation): string {
  return (normalization ?? layer).path;
}

function weightNames({ layer, normalization }: Operation): string[] {
  return [...layer.weights, ...(normalization?.weights ?? [])].map(({ name }) => name);
}
