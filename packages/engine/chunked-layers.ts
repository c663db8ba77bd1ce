// Runs the layers with the largest intermediate results in chunks: the LM head by positions, and attention by samples.

import * as tf from '@tensorflow/tfjs-core';
import { attentionScores } from '@thaw/graph/layers/attention.ts';
import { asRows, type Program, type runUnchanged } from './compiled-stage.ts';
import type { RunOptions } from './model/execute.ts';
import type { RowByRow } from './tensor-function.ts';

/**
 * Makes the LM head return `score` of the logits, [positions, vocabulary], instead of the logits. `tokens` has each
 * position's target.
 */
export function scoredHead(
  { outputSpec }: Program,
  rowByRow: RowByRow,
  tokens: tf.Tensor1D,
  score: (logits: tf.Tensor, tokens: tf.Tensor1D) => tf.Tensor,
): typeof runUnchanged {
  return (inputs, run) =>
    rowByRow([...inputs.map(asRows), tokens], outputSpec.outputs, (chunk) => {
      const logits = run(chunk.slice(0, -1).map((rows) => tf.reshape(rows, [1, ...rows.shape])));
      return score(asRows(logits), chunk.at(-1) as tf.Tensor1D);
    });
}

/**
 * Adds chunked attention to a hook, for inference on a device. A CPU computes whole blocks, because chunks could change
 * its results. Attention over a grid of patches limits its scores by itself.
 */
export function withChunkedAttention(rowByRow: RowByRow | null, around?: RunOptions['around']): RunOptions['around'] {
  if (!rowByRow) return around;
  return (layer, inputs, run) => {
    if (layer.kind !== 'Attention' || layer.config.grid) return around?.(layer, inputs, run) ?? run(inputs);
    return rowByRow(inputs, attentionScores(layer), run);
  };
}
