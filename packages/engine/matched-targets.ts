// Targets that depend on the model's outputs, as in DETR. A compiled graph cannot call the host's matching, so a
// separate forward pass computes the outputs first.

import * as tf from '@tensorflow/tfjs-core';
import type { LabelColumn } from '@thaw/common/labels/label.ts';
import type { TargetMatcher } from '@thaw/tasks/objectives/objective.ts';

interface Predicted {
  /** The outputs of all samples. */
  readonly outputs: Float32Array;
  readonly labels: LabelColumn;
  /**
   * The sample weights of a micro-batch, whose loss is normalized as a whole. In evaluation they are absent, and a
   * sample's loss is independent of its block.
   */
  readonly weights?: Float32Array;
}

/** Returns the targets, [samples, targetSize]. */
export function matchedTargets(
  { targetSize, write }: TargetMatcher,
  { outputs, labels, weights }: Predicted,
): tf.Tensor {
  const outputSize = outputs.length / labels.length;
  const targets = new Float32Array(labels.length * targetSize);
  const samples = [...labels].map((label, row) => ({
    label,
    output: outputs.subarray(row * outputSize, (row + 1) * outputSize),
    target: targets.subarray(row * targetSize, (row + 1) * targetSize),
  }));
  if (weights) write(samples.filter((_, row) => weights[row] !== 0));
  else for (const sample of samples) write([sample]);
  return tf.tensor2d(targets, [labels.length, targetSize]);
}
