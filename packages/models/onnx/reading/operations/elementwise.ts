// Elementwise operators: arithmetic, math functions and activations.

import type { FunctionName } from '@thaw/graph/layers/elementwise.ts';
import type { ActivationName } from '@thaw/graph/layers/layer-config.ts';
import type { ArithmeticOperation } from '@thaw/graph/layers/tables.ts';
import { sourceNames } from '../../source-names.ts';
import { isFloat, typeName } from '../stored-tensors.ts';
import {
  applied,
  broadcastTo,
  clipped,
  combined,
  difference,
  product,
  quotient,
  rescaled,
  sum,
} from '../values/arithmetic.ts';
import { addElementwise } from '../values/arrange.ts';
import { computed, isInteger, zeros } from '../values/constants.ts';
import type { ModelBuilder } from '../values/model-builder.ts';
import { isConstant, range, unsupported, type Value } from '../values/value.ts';
import {
  allInputs,
  type Call,
  constantOf,
  floatOf,
  inputOf,
  intOf,
  type Operation,
  type Operations,
  optionalConstant,
  stringOf,
} from './call.ts';

const arithmetic =
  (operation: ArithmeticOperation) =>
  (call: Call): Value =>
    allInputs(call).reduce((result, operand) => combined(call.net, operation, result, operand));

const pointwise =
  (name: FunctionName): Operation =>
  (call) =>
    applied(call.net, name, inputOf(call));

/** Maps to a Thaw activation. `fold` folds a constant input, which would otherwise become a layer. */
const activation =
  (name: ActivationName, fold?: (x: number) => number): Operation =>
  (call) => {
    const x = inputOf(call);
    if (fold && isConstant(x)) return computed([x], fold);
    return addElementwise(call.net, x, 'Activation', { activation: name });
  };

export const elementwiseOperations: Operations = {
  Add: (call) => withBias(call) ?? arithmetic('add')(call),
  Sum: arithmetic('add'),
  Sub: arithmetic('sub'),
  Mul: arithmetic('mul'),
  Div: arithmetic('div'),
  Max: arithmetic('maximum'),
  Min: arithmetic('minimum'),
  Mean: (call) => quotient(call.net, arithmetic('add')(call), call.inputs.length),
  Neg: (call) => rescaled(call.net, inputOf(call), { scale: -1, offset: 0 }),
  Reciprocal: (call) => quotient(call.net, 1, inputOf(call)),
  Pow: power,
  Abs: pointwise('abs'),
  Erf: pointwise('erf'),
  Exp: pointwise('exp'),
  Log: pointwise('log'),
  Softplus: pointwise('softplus'),
  Sqrt: pointwise('sqrt'),
  Relu: (call) => clipped(call.net, inputOf(call), 0),
  Clip(call) {
    const low = optionalConstant(call, 1)?.data[0] ?? floatOf(call, 'min', -Infinity);
    return clipped(call.net, inputOf(call), low, optionalConstant(call, 2)?.data[0] ?? floatOf(call, 'max', Infinity));
  },
  LeakyRelu: (call) => addElementwise(call.net, inputOf(call), 'LeakyReLU', { alpha: floatOf(call, 'alpha', 0.01) }),
  PRelu: (call) => twoSided(call, { slope: inputOf(call, 1), of: (below) => below }),
  Elu: (call) => elu(call, floatOf(call, 'alpha', 1)),
  Selu: (call) => product(call.net, elu(call, floatOf(call, 'alpha', 1.6732632)), floatOf(call, 'gamma', 1.050701)),
  Sigmoid: activation('sigmoid', (x) => 1 / (1 + Math.exp(-x))),
  Tanh: activation('tanh', Math.tanh),
  Gelu: (call) => activation(stringOf(call, 'approximate', 'none') === 'tanh' ? 'gelu_tanh' : 'gelu')(call),
  Mish: activation('mish'),
  HardSwish: activation('hard_swish'),
  HardSigmoid(call) {
    const [scale, offset] = [floatOf(call, 'alpha', 0.2), floatOf(call, 'beta', 0.5)];
    if (Math.abs(scale - 1 / 6) < 1e-7 && offset === 0.5) return activation('hard_sigmoid6')(call);
    return clipped(call.net, rescaled(call.net, inputOf(call), { scale, offset }), 0, 1);
  },
  Cast: (call) => cast(inputOf(call), intOf(call, 'to', 1)),
  CastLike(call) {
    const like = inputOf(call, 1);
    return cast(inputOf(call), isConstant(like) && isInteger(like) ? int64 : float32);
  },
  // A run stops at its first NaN, so a NaN guard never triggers.
  IsNaN(call) {
    const x = inputOf(call);
    return isConstant(x) ? computed([x], (a) => Number(Number.isNaN(a)), true) : { shape: [], data: zeros([], true) };
  },
  Where: choose,
};

const [float32, int64] = [1, 7];

function cast(x: Value, type: number): Value {
  if (!isConstant(x)) {
    if (isFloat(type)) return x;
    throw unsupported(`a cast of an input-dependent tensor to ${typeName(type)}`, 'a floating-point type');
  }
  if (isFloat(type) && !isInteger(x)) return x;
  return computed([x], (value) => (typeName(type) === 'bool' ? Number(value !== 0) : value), !isFloat(type));
}

/** Largest integer exponent computed by multiplication. Other exponents use a logarithm and need a positive base. */
const factorsMax = 8;

function power(call: Call): Value {
  const { net } = call;
  const [x, exponent] = [inputOf(call), inputOf(call, 1)];
  if (isConstant(x) && isConstant(exponent)) return computed([x, exponent], (a, b) => a ** b, isInteger(x));
  const times = isConstant(exponent) && exponent.data.length === 1 ? (exponent.data[0] as number) : Number.NaN;
  const raised = plainPower(net, x, Math.abs(times));
  if (raised) return times < 0 ? quotient(net, 1, raised) : raised;
  return applied(net, 'exp', product(net, applied(net, 'log', x), exponent));
}

function plainPower(net: ModelBuilder, x: Value, times: number): Value | null {
  if (times === 0.5) return applied(net, 'sqrt', x);
  if (!Number.isInteger(times) || times < 1 || times > factorsMax) return null;
  return range(times - 1).reduce((result: Value) => product(net, result, x), x);
}

/** An activation's negative branch: `slope * of(min(x, 0))`. */
interface BelowZero {
  readonly slope: Value | number;
  of(below: Value): Value;
}

/** An activation that passes positive values through and scales a function of the negative ones. */
function twoSided(call: Call, { slope, of }: BelowZero): Value {
  const { net } = call;
  const above = clipped(net, inputOf(call), 0);
  return sum(net, above, product(net, of(difference(net, inputOf(call), above)), slope));
}

function elu(call: Call, slope: number): Value {
  const of = (x: Value): Value => addElementwise(call.net, x, 'Activation', { activation: 'elu' });
  return slope === 1 ? of(inputOf(call)) : twoSided(call, { slope, of });
}

/** Translates a Where with a constant condition, such as a mask. */
function choose(call: Call): Value {
  const { net } = call;
  const [condition, then, otherwise] = [constantOf(call, 0), inputOf(call, 1), inputOf(call, 2)];
  if (isConstant(then) && isConstant(otherwise)) {
    return computed([condition, then, otherwise], (holds, a, b) => (holds ? a : b), isInteger(then));
  }
  const masked = (truth: number, x: Value): Value => {
    if (isConstant(x)) return computed([condition, x], (holds, a) => (holds === truth ? a : 0), false);
    if (condition.data.every((holds) => holds === truth)) return broadcastTo(net, x, condition.shape);
    const mask = computed([condition], (holds) => Number(holds === truth), false);
    return product(net, x, mask);
  };
  return sum(net, masked(1, then), masked(0, otherwise));
}

/**
 * Exporters write a bias as an Add after a matmul or convolution. Returns that layer with the bias folded in, or null
 * if the Add is not a bias.
 */
function withBias(call: Call): Value | null {
  const at = isConstant(inputOf(call, 0)) ? 1 : 0;
  const [x, bias] = [inputOf(call, at), inputOf(call, 1 - at)];
  if (isConstant(x) || !isConstant(bias) || !call.isFresh(at) || x.layer.config.use_bias !== false) return null;
  const channels = x.layer.outputShape.at(-1) as number;
  const axis = x.axes.findIndex(([run]) => run?.stride === 1) - x.shape.length;
  const isPerChannel =
    bias.data.length === channels && bias.shape.at(axis) === channels && x.shape.at(axis) === channels;
  if (!isPerChannel || bias.shape.length > x.shape.length) return null;
  const names = sourceNames(x.layer);
  const onnx = { ...names, weights: { ...names?.weights, bias: call.node.input[1 - at] } };
  return { ...x, layer: call.net.amend(x.layer, { config: { use_bias: true, onnx }, weights: { bias } }) };
}
