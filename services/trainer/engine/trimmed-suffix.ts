// Runs the trainable layers on only the first positions of a micro-batch of texts, because the others are padding.

import * as tf from '@tensorflow/tfjs-core';
import { bucketOf, partitionIn } from '@thaw/graph/length-buckets.ts';
import { compile, execute, type RunOptions } from '../model/execute.ts';
import type { Program } from './compiled-stage.ts';

/** Returns the length that a micro-batch is trimmed to; undefined if trimming would not change the suffix. */
export function trimmedLength({ options, partition }: Program, length: number | undefined): number | undefined {
  const floats = length && partitionIn(bucketOf(options.graph, length), partition).boundaryFloats;
  return floats && floats < partition.boundaryFloats ? length : undefined;
}

/** Computes the model's output in its usual shape. An output per token is zero after `length` positions. */
export function runTrimmed(
  { options: { graph }, partition, statistics, output }: Program,
  { inputs, length }: { readonly inputs: ReadonlyMap<string, tf.Tensor>; readonly length: number },
  run: RunOptions,
): tf.Tensor {
  const short = bucketOf(graph, length).graph;
  const shapes = new Map(short.layers.map(({ path, outputShape }) => [path, outputShape]));
  const trimmed = [...inputs].map(([path, x]) => [path, tf.slice(x, 0, [-1, ...(shapes.get(path) ?? [])])] as const);
  const suffix = compile(short, partition.suffix, [short.output], new Set(statistics.entries.map(({ path }) => path)));
  const result = execute(suffix, new Map(trimmed), run).get(short.output) as tf.Tensor;
  const missing = (output.outputShape[0] as number) - (result.shape[1] as number);
  if (missing === 0) return result;
  return tf.concat([result, tf.zeros([result.shape[0] as number, missing, ...result.shape.slice(2)])], 1);
}
