// Initializes a job's class and box heads from those of a pretrained detector.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { ModelSource } from '../sources/model-source.ts';

/**
 * Adds the heads to the source's weights. The box head, the "no object" logit and the classes that the detector knows
 * by name keep their weights. A new class starts as the mean of the pretrained classes.
 */
export function withDetectorHeads(source: ModelSource, classes: readonly string[]): ModelSource {
  const known = (source.detectorClasses ?? []).map((name) => name.toLowerCase());
  const columns = [...classes.map((name) => known.indexOf(name.toLowerCase())), known.length];
  const weights = new Map(source.weights);
  for (const [name, tensor] of source.weights) {
    const inHead = name.replace(/^backbone/, 'head');
    if (name.startsWith('backbone/box_')) weights.set(inHead, tensor);
    if (name.startsWith('backbone/classes/')) weights.set(inHead, classColumns(tensor, columns));
  }
  // The class names are not part of the model's digest, but they select the initial weights.
  return { ...source, weights, digest: digestOfJson([source.digest, columns]) };
}

/** Selects columns. Column -1 is the mean of all but the last. */
export function classColumns({ shape, data }: Tensor, columns: readonly number[]): Tensor {
  const width = shape.at(-1) as number;
  const rows = Array.from({ length: data.length / width }, (_, index) => {
    const row = data.subarray(index * width, (index + 1) * width);
    const mean = row.subarray(0, -1).reduce((sum, value) => sum + value, 0) / (width - 1);
    return columns.map((column) => row[column] ?? mean);
  });
  return { shape: shape.with(-1, columns.length), data: Float32Array.from(rows.flat()) };
}
