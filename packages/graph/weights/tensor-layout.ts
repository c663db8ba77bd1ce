// The layout of a set of named tensors in one flat float32 (or int32) vector: in byte order of the names, no padding.
// Gradients, optimizer slots, all-reduce messages and checkpoints of one stage all share one layout.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { WeightSpec } from '../layers/layer.ts';

export interface TensorLayout {
  readonly entries: readonly LayoutEntry[];
  /** How many elements the whole vector has. */
  readonly length: number;
}

export interface LayoutEntry {
  readonly name: string;
  readonly shape: readonly number[];
  readonly offset: number;
  readonly length: number;
}

export function tensorLayout(specs: readonly Pick<WeightSpec, 'name' | 'shape'>[]): TensorLayout {
  const sorted = [...specs].sort((a, b) => compareNames(a.name, b.name));
  const entries: LayoutEntry[] = [];
  let offset = 0;
  for (const { name, shape } of sorted) {
    const length = elementsOf(shape);
    entries.push({ name, shape, offset, length });
    offset += length;
  }
  return { entries, length: offset };
}
