// Strided views of a layer's output. These functions add no layers.

import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Shape } from '@thaw/graph/layers/layer-kind.ts';
import { stridesOf } from './constants.ts';
import { range, type StridedRun, type SymbolicTensor, sizeOf } from './value.ts';

/** Views a layer's output in a shape. `order` lists the axes in memory order, and may omit size-1 axes. */
export function viewOf(layer: Layer, shape: Shape, order: readonly number[] = range(shape.length)): SymbolicTensor {
  const strides = stridesOf(order.map((axis) => shape[axis] as number));
  const axes = shape.map((size, axis) =>
    size === 1 ? [] : [{ size, stride: strides[order.indexOf(axis)] as number }],
  );
  return { shape, layer, axes };
}

/** Lists the runs of the given axes in order, merging contiguous ones. */
export function runsOf({ axes }: SymbolicTensor, order: readonly number[]): StridedRun[] {
  const runs: StridedRun[] = [];
  for (const { size, stride } of order.flatMap((axis) => axes[axis] ?? [])) {
    const outer = runs.at(-1)?.stride === size * stride ? runs.pop() : undefined;
    runs.push({ size: size * (outer?.size ?? 1), stride });
  }
  return runs;
}

/** Reshapes a view without moving data. Returns null if a new axis would split a run unevenly. */
export function reshapedView(x: SymbolicTensor, shape: Shape): SymbolicTensor | null {
  const runs = runsOf(x, range(x.shape.length));
  const axes: StridedRun[][] = [];
  for (const axisSize of shape) {
    const axisRuns: StridedRun[] = [];
    for (let remaining = axisSize; remaining > 1; ) {
      const { size, stride } = runs.shift() as StridedRun;
      const runSize = Math.min(size, remaining);
      if (size % runSize !== 0 || remaining % runSize !== 0) return null;
      axisRuns.push({ size: runSize, stride: (stride * size) / runSize });
      if (runSize < size) runs.unshift({ size: size / runSize, stride });
      remaining /= runSize;
    }
    axes.push(axisRuns);
  }
  return { shape, layer: x.layer, axes };
}

/**
 * Returns the axes in memory order, which needs the least data movement. Size-1 axes are omitted unless listed in
 * `kept`; those follow their preceding axis.
 */
export function memoryOrder(x: SymbolicTensor, kept: readonly number[] = []): number[] {
  const innermost = (axis: number): number => Math.min(...(x.axes[axis] ?? []).map(({ stride }) => stride));
  const order = range(x.shape.length)
    .filter((axis) => sizeOf(x, axis) > 1)
    .sort((a, b) => innermost(b) - innermost(a));
  for (const axis of kept.toSorted((a, b) => a - b)) {
    if (order.includes(axis)) continue;
    const before = Math.max(...order.filter((other) => other < axis));
    order.splice(order.indexOf(before) + 1, 0, axis);
  }
  return order;
}

/** Returns the layer output shape for these axes of a value. A scalar has shape [1]. */
export function sizesAlong(x: Pick<SymbolicTensor, 'shape'>, order: readonly number[]): number[] {
  return order.length === 0 ? [1] : order.map((axis) => sizeOf(x, axis));
}
