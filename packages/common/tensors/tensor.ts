// Tensors as plain arrays, independent of any compute engine.

export interface Tensor {
  readonly shape: readonly number[];
  /** The values. Large tensors are materialized lazily (tensors/large-tensor.ts). */
  readonly data: Float32Array;
}

/** Values of weights in float32, by the weight's name; shapes as in the graph. */
export type Weights = ReadonlyMap<string, Tensor>;

export function elementsOf(shape: readonly number[]): number {
  return shape.reduce((product, size) => product * size, 1);
}
