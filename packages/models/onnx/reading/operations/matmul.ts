// MatMul and Gemm. A matmul with a constant matrix becomes a Dense layer, which can have a LoRA adapter.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { SourceNames } from '../../source-names.ts';
import { broadcastTo, product, sum } from '../values/arithmetic.ts';
import { alongAxis, arranged } from '../values/arrange.ts';
import { multipliedConstants, transposedConstant } from '../values/constants.ts';
import type { ModelBuilder } from '../values/model-builder.ts';
import { reshaped, transposed } from '../values/shape-ops.ts';
import { broadcastShape, type Constant, isConstant, malformed, range, sizeOf, type Value } from '../values/value.ts';
import { runsOf, viewOf } from '../values/views.ts';
import { type Call, floatOf, inputOf, intOf, namesOf, type Operations } from './call.ts';

export const matmulOperations: Operations = { MatMul: matMul, Gemm: gemm };

function matMul(call: Call): Value {
  const { net } = call;
  const [left, right] = [inputOf(call, 0), inputOf(call, 1)];
  const names = namesOf(call, 'kernel');
  if (!isConstant(left) && isMatrix(right)) return dense(net, left, { kernel: right, names });
  // A vector counts as a matrix of one row on the left, and of one column on the right.
  const [isRow, isColumn] = [left.shape.length === 1, right.shape.length === 1];
  const rows = isRow ? reshaped(net, left, [1, ...left.shape]) : left;
  const columns = isColumn ? reshaped(net, right, [...right.shape, 1]) : right;
  const result = batchedMatmul(net, rows, columns);
  const { length } = result.shape;
  const shape = result.shape.filter((_, axis) => !(isRow && axis === length - 2) && !(isColumn && axis === length - 1));
  return reshaped(net, result, shape);
}

/** Computes alpha A B + beta C, where A and B may be given transposed. */
function gemm(call: Call): Value {
  const { net } = call;
  const isTransposed = intOf(call, 'transB', 0) === 1;
  const left = intOf(call, 'transA', 0) === 1 ? swapLastAxes(inputOf(call, 0)) : inputOf(call, 0);
  const right = isTransposed ? swapLastAxes(inputOf(call, 1)) : inputOf(call, 1);
  const [alpha, beta, added] = [floatOf(call, 'alpha', 1), floatOf(call, 'beta', 1), call.inputs[2]];
  const bias = added && isConstant(added) && added.shape.join() === String(right.shape[1]) ? added : undefined;
  if (!isConstant(left) && isMatrix(right) && alpha === 1 && beta === 1 && bias === added) {
    return dense(net, left, { kernel: right, bias, names: { ...namesOf(call, 'kernel', 'bias'), isTransposed } });
  }
  const scaled = product(net, batchedMatmul(net, left, right), alpha);
  return added ? sum(net, scaled, product(net, added, beta)) : scaled;
}

function isMatrix(x: Value): x is Constant {
  return isConstant(x) && x.shape.length === 2;
}

interface Linear {
  readonly kernel: Constant;
  readonly bias?: Constant | undefined;
  readonly names?: SourceNames | undefined;
}

function dense(net: ModelBuilder, x: Value, { kernel, bias, names }: Linear): Value {
  if (x.shape.at(-1) !== sizeOf(kernel, 0)) throw shapeMismatch(x, kernel);
  const isVector = elementsOf(x.shape) === x.shape.at(-1);
  const config = { units: sizeOf(kernel, 1), use_bias: bias !== undefined, ...(isVector && { alike: true }) };
  return alongAxis(net, x, x.shape.length - 1, { kind: 'Dense', config, weights: { kernel, bias }, names });
}

function shapeMismatch(left: Value, right: Value): Error {
  return malformed(`the shapes [${left.shape}] and [${right.shape}]`, 'matrices that can be multiplied');
}

function swapLastAxes(x: Value): Value {
  const { length } = x.shape;
  return transposed(x, [...range(length - 2), length - 1, length - 2]);
}

/** Multiplies the matrices in the last two axes, broadcasting the leading axes. */
export function batchedMatmul(net: ModelBuilder, left: Value, right: Value): Value {
  const [rows = 0, inner = 0] = left.shape.slice(-2);
  const [shared, columns = 0] = right.shape.slice(-2);
  if (inner !== shared) throw shapeMismatch(left, right);
  if (!isConstant(left) && isMatrix(right)) return dense(net, left, { kernel: right });
  if (isMatrix(left) && !isConstant(right)) {
    return swapLastAxes(dense(net, swapLastAxes(right), { kernel: transposedConstant(left, [1, 0]) }));
  }
  const outer = broadcastShape([left.shape.slice(0, -2), right.shape.slice(0, -2)]);
  const [a, b] = [left, right].map((x) => broadcastTo(net, x, [...outer, 1, 1])) as [Value, Value];
  const [count, shape] = [elementsOf(outer), [...outer, rows, columns]];
  if (isConstant(a) && isConstant(b)) {
    const { data } = multipliedConstants(
      { ...a, shape: [count, rows, inner] },
      { ...b, shape: [count, inner, columns] },
    );
    return { shape, data };
  }
  const order = range(shape.length);
  // Attention keys are usually stored as rows. A transposed matmul is faster than transposing them first.
  const isTransposed = !isConstant(b) && runsOf(b, [shape.length - 2]).at(-1)?.stride === 1;
  const inputs = [
    arranged(net, a, order, [count, rows, inner]),
    isTransposed
      ? arranged(net, swapLastAxes(b), order, [count, columns, inner])
      : arranged(net, b, order, [count, inner, columns]),
  ];
  return viewOf(net.add({ kind: 'MatrixProduct', config: { transposed: isTransposed }, inputs }), shape);
}
