// Elementwise arithmetic during import. Constants are folded, and symbolic tensors get the simplest suitable layer.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { FunctionName } from '@thaw/graph/layers/elementwise.ts';
import type { Shape } from '@thaw/graph/layers/layer-kind.ts';
import type { ArithmeticOperation } from '@thaw/graph/layers/tables.ts';
import { binaryFunctions } from '../../../program/values.ts';
import { addElementwise, arranged, learns, tableOf } from './arrange.ts';
import { broadcastConstant, computed, erf, scalar, zeros } from './constants.ts';
import type { ModelBuilder } from './model-builder.ts';
import { largestOf, withRank } from './shape-ops.ts';
import { broadcastShape, type Constant, isConstant, range, type SymbolicTensor, type Value } from './value.ts';
import { memoryOrder, sizesAlong, viewOf } from './views.ts';

type Operand = Value | number;

/** Operations for which Keras has a layer of two inputs. */
const kerasKinds: Partial<Record<ArithmeticOperation, string>> = { add: 'Add', mul: 'Multiply' };

export const sum = (net: ModelBuilder, a: Operand, b: Operand): Value => combined(net, 'add', a, b);
export const difference = (net: ModelBuilder, a: Operand, b: Operand): Value => combined(net, 'sub', a, b);
export const product = (net: ModelBuilder, a: Operand, b: Operand): Value => combined(net, 'mul', a, b);
export const quotient = (net: ModelBuilder, a: Operand, b: Operand): Value => combined(net, 'div', a, b);

/** Applies a binary operation with NumPy-style broadcasting. */
export function combined(net: ModelBuilder, operation: ArithmeticOperation, left: Operand, right: Operand): Value {
  const given = [left, right].map((one) => (typeof one === 'number' ? scalar(one) : one));
  if (given.every(isConstant)) return computed(given, binaryFunctions[operation]);
  const shape = broadcastShape(given.map((one) => one.shape));
  const operands = given.map((one) => withRank(net, one, shape.length));
  const largest = largestOf(operands);
  const longAxes = range(shape.length).filter((axis) => shape[axis] !== 1);
  const order = memoryOrder(largest, longAxes);
  const constant = operands.find(isConstant);
  if (constant)
    return withConstant(net, largest, { operation, constant, reversed: constant === operands[0], shape, order });
  const inputs = operands.map((one) => arranged(net, one, order));
  const kind = kerasKinds[operation];
  return viewOf(net.add(kind ? { kind, inputs } : { kind: 'Arithmetic', config: { operation }, inputs }), shape, order);
}

interface WithConstant {
  readonly operation: ArithmeticOperation;
  readonly constant: Constant;
  /** Whether the constant is the left operand. */
  readonly reversed: boolean;
  /** The shape of the result, and the order of its axes. */
  readonly shape: Shape;
  readonly order: readonly number[];
}

function withConstant(
  net: ModelBuilder,
  x: SymbolicTensor,
  { operation, constant, reversed, shape, order }: WithConstant,
): Value {
  const rescaling = constant.data.length === 1 && rescalingBy(operation, constant.data[0] as number, reversed);
  if (rescaling) return rescaled(net, x, rescaling);
  const inputs = [arranged(net, x, order)];
  const sizes = sizesAlong(constant, order);
  const isPerChannel = sizes.at(-1) === elementsOf(sizes) && sizes.at(-1) === inputs[0]?.outputShape.at(-1);
  if (operation === 'mul' && isPerChannel && learns(constant)) {
    const names = { weights: { gamma: constant.weight } };
    return viewOf(net.add({ kind: 'Scale', inputs, weights: { gamma: constant }, names }), shape, order);
  }
  const table = tableOf(constant, order, sizes);
  // A multi-axis factor holds RoPE sines or a mask. No trainable parameter has that form.
  const isFixed = operation !== 'add' && !sizes.includes(elementsOf(sizes));
  const config = { ...table.config, operation, reversed, ...(isFixed && { learns: false }) };
  return viewOf(net.add({ ...table, kind: 'Arithmetic', config, inputs }), shape, order);
}

interface Rescaling {
  readonly scale: number;
  readonly offset: number;
}

function rescalingBy(operation: ArithmeticOperation, number: number, isLeft: boolean): Rescaling | null {
  if (!Number.isFinite(number)) return null;
  if (operation === 'add') return { scale: 1, offset: number };
  if (operation === 'mul') return { scale: number, offset: 0 };
  if (operation === 'sub') return isLeft ? { scale: -1, offset: number } : { scale: 1, offset: -number };
  return operation === 'div' && !isLeft && number !== 0 ? { scale: 1 / number, offset: 0 } : null;
}

export function rescaled(net: ModelBuilder, x: Value, { scale, offset }: Rescaling): Value {
  if (isConstant(x)) return computed([x], (value) => value * scale + offset);
  return scale === 1 && offset === 0 ? x : addElementwise(net, x, 'Rescaling', { scale, offset });
}

/** Broadcasts a value to a shape. */
export function broadcastTo(net: ModelBuilder, x: Value, targetShape: Shape): Value {
  const shape = broadcastShape([x.shape, targetShape]);
  if (isConstant(x)) return broadcastConstant(x, shape);
  const unsqueezed = withRank(net, x, shape.length);
  const missing = shape.map((size, axis) => (unsqueezed.shape[axis] === size ? 1 : size));
  return product(net, unsqueezed, { shape: missing, data: zeros(missing, false).fill(1) });
}

const functions: Readonly<Record<FunctionName, (x: number) => number>> = {
  abs: Math.abs,
  erf,
  exp: Math.exp,
  log: Math.log,
  softplus: (x) => Math.max(x, 0) + Math.log1p(Math.exp(-Math.abs(x))),
  sqrt: Math.sqrt,
};

export function applied(net: ModelBuilder, name: FunctionName, x: Value): Value {
  return isConstant(x) ? computed([x], functions[name]) : addElementwise(net, x, 'Pointwise', { function: name });
}

const float32Max = 3.4028234663852886e38;

export function clipped(net: ModelBuilder, x: Value, low: number, high = Number.POSITIVE_INFINITY): Value {
  if (isConstant(x)) return computed([x], (value) => Math.min(high, Math.max(low, value)));
  const [min, max] = [Math.max(low, -float32Max), Math.min(high, float32Max)];
  if (min !== 0) return addElementwise(net, x, 'Clip', { min, max });
  return addElementwise(net, x, 'ReLU', max === float32Max ? {} : { max_value: max });
}
