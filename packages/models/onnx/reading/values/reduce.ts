// Reductions of constants and symbolic tensors. Reduced axes keep a size of 1.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { ReducingOperation } from '@thaw/graph/layers/reduction.ts';
import { applied, clipped, difference, product, quotient, sum } from './arithmetic.ts';
import { arranged } from './arrange.ts';
import { reducedConstant } from './constants.ts';
import type { ModelBuilder } from './model-builder.ts';
import { isConstant, type Numbers, type Value } from './value.ts';
import { memoryOrder, sizesAlong, viewOf } from './views.ts';

export type Reduce = (net: ModelBuilder, x: Value, axes: readonly number[]) => Value;

function fold(numbers: Numbers, start: number, step: (a: number, b: number) => number): number {
  let result = start;
  for (const number of numbers) result = step(result, number);
  return result;
}

const total = (numbers: Numbers): number => fold(numbers, 0, (a, b) => a + b);

const constantReducers: Readonly<Record<ReducingOperation, (numbers: Numbers) => number>> = {
  mean: (numbers) => total(numbers) / numbers.length,
  max: (numbers) => fold(numbers, Number.NEGATIVE_INFINITY, Math.max),
};
const poolings = { mean: 'GlobalAveragePooling2D', max: 'GlobalMaxPooling2D' } as const;

function reducing(operation: ReducingOperation): Reduce {
  return (net, x, axes) => {
    if (isConstant(x)) return reducedConstant(x, axes, constantReducers[operation]);
    const order = memoryOrder(x);
    const stored = order.flatMap((axis, at) => (axes.includes(axis) ? [at] : []));
    if (stored.length === 0) return x;
    const inputs = [arranged(net, x, order)];
    const isSpatial = order.length === 3 && stored.join() === '0,1';
    const layer = isSpatial
      ? net.add({ kind: poolings[operation], config: { keepdims: true }, inputs })
      : net.add({ kind: 'Reduction', config: { operation, axes: stored }, inputs });
    const shape = x.shape.map((size, axis) => (axes.includes(axis) ? 1 : size));
    return viewOf(layer, shape, order);
  };
}

export const meanAlong = reducing('mean');
export const maxAlong = reducing('max');

export const sumAlong: Reduce = (net, x, axes) => {
  if (isConstant(x)) return reducedConstant(x, axes, total);
  return product(net, meanAlong(net, x, axes), elementsOf(sizesAlong(x, axes)));
};

/** Lower bound for the sum of squares: sqrt has no gradient at 0, where PyTorch's norm has gradient 0. */
const squaresMin = 1e-30;

/** The L2 norm. */
export const normAlong: Reduce = (net, x, axes) =>
  applied(net, 'sqrt', clipped(net, sumAlong(net, product(net, x, x), axes), squaresMin));

/** Standardizes to mean 0 and variance 1 along `axes`. */
export function standardized(net: ModelBuilder, x: Value, axes: readonly number[], epsilon: number): Value {
  const centered = difference(net, x, meanAlong(net, x, axes));
  const variance = meanAlong(net, product(net, centered, centered), axes);
  return quotient(net, centered, applied(net, 'sqrt', sum(net, variance, epsilon)));
}
