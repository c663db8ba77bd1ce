// Operators that reshape, slice or concatenate tensors.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { broadcastTo, sum } from '../values/arithmetic.ts';
import { floats, integers } from '../values/constants.ts';
import { concatenated, gathered, padded, reshaped, transposed } from '../values/shape-ops.ts';
import { clampedIndex, isConstant, malformed, range, sizeOf, unsupported, type Value } from '../values/value.ts';
import {
  allInputs,
  axisOf,
  type Call,
  constantOf,
  floatOf,
  inputOf,
  intOf,
  intsOf,
  normalizeAxis,
  type Operations,
  optionalConstant,
  stringOf,
} from './call.ts';

export const shapeOperations: Operations = {
  Identity: (call) => inputOf(call),
  // Models are imported in inference mode, where dropout is the identity.
  Dropout: (call) => inputOf(call),
  Shape: (call) => integers(inputOf(call).shape.slice(intOf(call, 'start', 0), intOf(call, 'end', Infinity))),
  Size: (call) => integers([elementsOf(inputOf(call).shape)], []),
  Reshape(call) {
    const x = inputOf(call);
    const copiesZeros = intOf(call, 'allowzero', 0) === 0;
    const sizes = Array.from(constantOf(call, 1).data, (size, axis) =>
      size === 0 && copiesZeros ? sizeOf(x, axis) : size,
    );
    const rest = elementsOf(x.shape) / -elementsOf(sizes);
    const shape = sizes.map((size) => (size === -1 ? rest : size));
    return reshaped(call.net, x, shape);
  },
  Flatten(call) {
    const x = inputOf(call);
    const axis = intOf(call, 'axis', 1);
    return reshaped(call.net, x, [elementsOf(x.shape.slice(0, axis)), elementsOf(x.shape.slice(axis))]);
  },
  Squeeze(call) {
    const x = inputOf(call);
    const axes = intsOf(call, 'axes', 1)?.map((axis) => normalizeAxis(x.shape.length, axis));
    const shape = x.shape.filter((size, axis) => !(axes?.includes(axis) ?? size === 1));
    return reshaped(call.net, x, shape);
  },
  Unsqueeze(call) {
    const sizes = [...inputOf(call).shape];
    const given = intsOf(call, 'axes', 1) ?? [];
    const rank = sizes.length + given.length;
    const axes = given.map((axis) => normalizeAxis(rank, axis));
    const shape = range(rank).map((axis) => (axes.includes(axis) ? 1 : (sizes.shift() as number)));
    return reshaped(call.net, inputOf(call), shape);
  },
  Transpose: (call) => transposed(inputOf(call), intsOf(call, 'perm') ?? range(inputOf(call).shape.length).reverse()),
  Concat: (call) => concatenated(call.net, allInputs(call), axisOf(call, 0)),
  Expand: (call) => broadcastTo(call.net, inputOf(call), Array.from(constantOf(call, 1).data)),
  Tile: (call) =>
    Array.from(constantOf(call, 1).data).reduce((x: Value, times, axis) => {
      const size = sizeOf(x, axis);
      const indices = range(size * times).map((index) => index % size);
      return gathered(call.net, x, axis, indices);
    }, inputOf(call)),
  Gather(call) {
    const [x, indices, axis] = [inputOf(call), constantOf(call, 1), axisOf(call, 0)];
    const entries = gathered(call.net, x, axis, Array.from(indices.data));
    return reshaped(call.net, entries, x.shape.toSpliced(axis, 1, ...indices.shape));
  },
  Slice: slice,
  Split: split,
  Pad: pad,
  SpaceToDepth(call) {
    const [count = 0, channels = 0, height = 0, width = 0] = inputOf(call).shape;
    const block = intOf(call, 'blocksize', 1);
    const [rows, columns] = [height / block, width / block];
    const blocks = reshaped(call.net, inputOf(call), [count, channels, rows, block, columns, block]);
    return reshaped(call.net, transposed(blocks, [0, 3, 5, 1, 2, 4]), [count, channels * block ** 2, rows, columns]);
  },
  DepthToSpace(call) {
    const [count = 0, depth = 0, height = 0, width = 0] = inputOf(call).shape;
    const block = intOf(call, 'blocksize', 1);
    const channels = depth / block ** 2;
    const areChannelsFirst = stringOf(call, 'mode', 'DCR') === 'CRD';
    const parts = areChannelsFirst ? [channels, block, block] : [block, block, channels];
    const blocks = reshaped(call.net, inputOf(call), [count, ...parts, height, width]);
    const permuted = transposed(blocks, areChannelsFirst ? [0, 1, 4, 2, 5, 3] : [0, 3, 4, 1, 5, 2]);
    return reshaped(call.net, permuted, [count, channels, height * block, width * block]);
  },
};

function slice(call: Call): Value {
  const [starts = [], ends = []] = [intsOf(call, 'starts', 1), intsOf(call, 'ends', 2)];
  const [axes = range(starts.length), steps = []] = [intsOf(call, 'axes', 3), intsOf(call, 'steps', 4)];
  return axes.reduce((x: Value, given, i) => {
    const axis = normalizeAxis(x.shape.length, given);
    const [size, step] = [sizeOf(x, axis), steps[i] ?? 1];
    if (step === 0) throw malformed('a step of 0', 'a nonzero step');
    const [lowest, highest] = step > 0 ? [0, size] : [-1, size - 1];
    const within = (index = 0): number => Math.max(lowest, Math.min(highest, index < 0 ? index + size : index));
    const [start, end] = [Math.max(0, within(starts[i])), within(ends[i])];
    return gathered(call.net, x, axis, range(Math.max(0, Math.ceil((end - start) / step)), start, step));
  }, inputOf(call));
}

function split(call: Call): Value[] {
  const [x, axis, { length: count }] = [inputOf(call), axisOf(call, 0), call.node.output];
  const even = Math.ceil(sizeOf(x, axis) / count);
  const sizes = intsOf(call, 'split', 1) ?? range(count).map((part) => Math.min(even, sizeOf(x, axis) - part * even));
  let end = 0;
  return sizes.map((size) => {
    end += size;
    return gathered(call.net, x, axis, range(size, end - size));
  });
}

/** Maps an out-of-range position to a source index, for each padding mode that copies the tensor's own values. */
export const paddingModes: Readonly<Record<string, (position: number, size: number) => number>> = {
  edge: clampedIndex,
  reflect: (position, size) => size - 1 - Math.abs(size - 1 - Math.abs(position)),
  wrap: (position, size) => ((position % size) + size) % size,
};

function pad(call: Call): Value {
  const { net } = call;
  const { length: rank } = inputOf(call).shape;
  const pads = intsOf(call, 'pads', 1) ?? [];
  const axes = intsOf(call, 'axes', 3)?.map((axis) => normalizeAxis(rank, axis)) ?? range(rank);
  const mode = stringOf(call, 'mode', 'constant');
  const entryAt = Object.hasOwn(paddingModes, mode) ? paddingModes[mode] : undefined;
  if (!entryAt && mode !== 'constant') throw unsupported(`the mode "${mode}"`, 'constant, edge, reflect or wrap');
  const filling = optionalConstant(call, 2)?.data[0] ?? floatOf(call, 'value', 0);
  return axes.reduce((x: Value, axis, i) => {
    const [before = 0, after = 0, size = 0] = [pads[i], pads[i + axes.length], x.shape[axis]];
    const positions = range(before + size + after, -before);
    if (entryAt) return gathered(net, x, axis, positions.map((position) => entryAt(position, size))); // biome-ignore format: a line
    const isInside = (position: number): boolean => position >= 0 && position < size;
    // A negative padding crops.
    const withZeros = padded(
      net,
      gathered(net, x, axis, positions.filter(isInside)),
      axis,
      [before, after].map((side) => Math.max(0, side)),
    );
    if (filling === 0 || positions.every(isInside)) return withZeros;
    const margins = positions.map((position) => (isInside(position) ? 0 : filling));
    const numbers = isConstant(x) && x.data instanceof Float64Array ? integers : floats;
    return sum(net, withZeros, numbers(margins, x.shape.map(() => 1).with(axis, positions.length)));
  }, inputOf(call));
}
