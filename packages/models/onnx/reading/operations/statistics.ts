// Operators over whole axes: reductions, normalizations and softmax.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { applied, difference, product, quotient, sum } from '../values/arithmetic.ts';
import { alongAxis } from '../values/arrange.ts';
import { maxAlong, meanAlong, normAlong, type Reduce, standardized, sumAlong } from '../values/reduce.ts';
import { reshaped } from '../values/shape-ops.ts';
import { type Constant, isConstant, range, sizeOf, unsupported, type Value } from '../values/value.ts';
import {
  axisOf,
  type Call,
  constantOf,
  floatOf,
  inputOf,
  intOf,
  intsOf,
  namesOf,
  normalizeAxis,
  type Operation,
  type Operations,
  optionalConstant,
} from './call.ts';

const reduction =
  (reduce: Reduce): Operation =>
  (call) => {
    const x = inputOf(call);
    const given = intsOf(call, 'axes', 1)?.map((axis) => normalizeAxis(x.shape.length, axis)) ?? [];
    if (given.length === 0 && intOf(call, 'noop_with_empty_axes', 0) === 1) return x;
    const axes = given.length === 0 ? range(x.shape.length) : given;
    const reduced = reduce(call.net, x, axes);
    if (intOf(call, 'keepdims', 1) === 1) return reduced;
    const shape = x.shape.filter((_, axis) => !axes.includes(axis));
    return reshaped(call.net, reduced, shape);
  };

const axesFrom = ({ shape }: Value, first: number): number[] => range(shape.length - first, first);
const epsilonOf = (call: Call): number => floatOf(call, 'epsilon', 1e-5);

export const statisticOperations: Operations = {
  ReduceMean: reduction(meanAlong),
  ReduceMax: reduction(maxAlong),
  ReduceMin: reduction((net, x, axes) => difference(net, 0, maxAlong(net, difference(net, 0, x), axes))),
  ReduceSum: reduction(sumAlong),
  ReduceSumSquare: reduction((net, x, axes) => sumAlong(net, product(net, x, x), axes)),
  ReduceL1: reduction((net, x, axes) => sumAlong(net, applied(net, 'abs', x), axes)),
  ReduceL2: reduction(normAlong),
  GlobalAveragePool: (call) => meanAlong(call.net, inputOf(call), axesFrom(inputOf(call), 2)),
  GlobalMaxPool: (call) => maxAlong(call.net, inputOf(call), axesFrom(inputOf(call), 2)),
  Softmax: softmax,
  LogSoftmax: (call) => applied(call.net, 'log', softmax(call)),
  BatchNormalization: batchNormalization,
  LayerNormalization: layerNormalization,
  InstanceNormalization(call) {
    const x = inputOf(call);
    return channelAffine(call, standardized(call.net, x, axesFrom(x, 2), epsilonOf(call)));
  },
  LpNormalization(call) {
    if (intOf(call, 'p', 2) !== 2) throw unsupported(`p = ${intOf(call, 'p', 2)}`, '2');
    return quotient(call.net, inputOf(call), normAlong(call.net, inputOf(call), [axisOf(call, -1)]));
  },
};

/** First opset in which Softmax uses a single axis. Earlier opsets flatten all axes from `axis` on. */
const singleAxisSince = 13;

function softmax(call: Call): Value {
  const { net, version } = call;
  const { shape } = inputOf(call);
  const axis = axisOf(call, version < singleAxisSince ? 1 : -1);
  const merged = version < singleAxisSince ? [...shape.slice(0, axis), elementsOf(shape.slice(axis))] : shape;
  const x = reshaped(net, inputOf(call), merged);
  if (!isConstant(x)) return reshaped(net, alongAxis(net, x, axis, { kind: 'Softmax' }), shape);
  const raised = applied(net, 'exp', difference(net, x, maxAlong(net, x, [axis])));
  return reshaped(net, quotient(net, raised, sumAlong(net, raised, [axis])), shape);
}

/** Default momentum: the fraction of the running statistics retained at each step. */
const defaultMomentum = 0.9;

function batchNormalization(call: Call): Value {
  const { net } = call;
  const x = inputOf(call);
  if (intOf(call, 'training_mode', 0) === 1 || call.node.output.length > 1) {
    // Weight standardization (Qiao et al., 2019) is exported this way.
    if (isConstant(x)) return channelAffine(call, standardized(net, x, [0, ...axesFrom(x, 2)], epsilonOf(call)));
    throw unsupported('batch normalization in training mode', 'a model exported after model.eval()');
  }
  const weights = ['gamma', 'beta', 'moving_mean', 'moving_variance'];
  return alongAxis(net, x, 1, {
    kind: 'BatchNormalization',
    config: { epsilon: epsilonOf(call), momentum: floatOf(call, 'momentum', defaultMomentum) },
    weights: Object.fromEntries(weights.map((name, i) => [name, constantOf(call, i + 1)])),
    names: namesOf(call, ...weights),
  });
}

function layerNormalization(call: Call): Value {
  const { net } = call;
  const [x, axis, gamma] = [inputOf(call), axisOf(call, -1), constantOf(call, 1)];
  const beta: Constant = optionalConstant(call, 2) ?? { shape: gamma.shape, data: new Float32Array(gamma.data.length) };
  if (isConstant(x) || axis < x.shape.length - 1 || gamma.data.length !== sizeOf(x, axis)) {
    return sum(net, product(net, standardized(net, x, axesFrom(x, axis), epsilonOf(call)), gamma), beta);
  }
  const config = { epsilon: epsilonOf(call) };
  const names = namesOf(call, 'gamma', 'beta');
  return alongAxis(net, x, axis, { kind: 'LayerNormalization', config, weights: { gamma, beta }, names });
}

/** Applies the per-channel scale (second input) and shift (third input), skipping no-ops. */
function channelAffine(call: Call, x: Value): Value {
  const { net } = call;
  const shape = [sizeOf(x, 1), ...x.shape.slice(2).fill(1)];
  const [scale, shift] = [constantOf(call, 1), constantOf(call, 2)];
  const scaled = scale.data.every((value) => value === 1) ? x : product(net, x, reshaped(net, scale, shape));
  return shift.data.every((value) => value === 0) ? scaled : sum(net, scaled, reshaped(net, shift, shape));
}
