// Translates Resize axis by axis. Each output element is a weighted sum of a few input elements, expressed with
// operations that work on both constants and layers. Formulas: https://onnx.ai/onnx/operators/onnx__Resize.html

import { product, sum } from '../values/arithmetic.ts';
import { floats } from '../values/constants.ts';
import { gathered } from '../values/shape-ops.ts';
import { clampedIndex, malformed, range, sizeOf, unsupported, type Value } from '../values/value.ts';
import { type Call, floatOf, inputOf, intOf, intsOf, normalizeAxis, optionalConstant, stringOf } from './call.ts';

interface Lengths {
  readonly from: number;
  readonly to: number;
  readonly scale: number;
}

/** Maps an output index to an input coordinate, by `coordinate_transformation_mode`. */
const coordinates: Readonly<Record<string, (entry: number, lengths: Lengths) => number>> = {
  half_pixel: (entry, { scale }) => (entry + 0.5) / scale - 0.5,
  pytorch_half_pixel: (entry, { to, scale }) => (to > 1 ? (entry + 0.5) / scale - 0.5 : 0),
  align_corners: (entry, { from, to }) => (to > 1 ? (entry * (from - 1)) / (to - 1) : 0),
  asymmetric: (entry, { scale }) => entry / scale,
};

/** Rounds a coordinate to an input index, by `nearest_mode`. */
const roundings: Readonly<Record<string, (position: number) => number>> = {
  round_prefer_floor: (position) => Math.ceil(position - 0.5),
  round_prefer_ceil: (position) => Math.floor(position + 0.5),
  floor: Math.floor,
  ceil: Math.ceil,
};

interface Filter {
  /** Filter radius, in input elements. */
  readonly reach: number;
  weight(distance: number, a: number): number;
}

/** Interpolation filters by `mode`. The cubic filter is Keys' (1981), with the coefficient `a` from the node. */
const filters: Readonly<Record<string, Filter | null>> = {
  nearest: null,
  linear: { reach: 1, weight: (distance) => 1 - distance },
  cubic: {
    reach: 2,
    weight: (d, a) => (d <= 1 ? ((a + 2) * d - (a + 3)) * d * d + 1 : (((d - 5) * d + 8) * d - 4) * a),
  },
};

/** First opset with the current Resize signature. */
const opsetMin = 11;
/** Maximum length of a resized axis, whose positions are all listed. */
const lengthMax = 2 ** 18;

export function resize(call: Call): Value {
  if (call.version < opsetMin) throw unsupported(`opset ${call.version}`, `at least ${opsetMin} for Resize`);
  for (const name of ['antialias', 'exclude_outside']) {
    if (intOf(call, name, 0) !== 0) throw unsupported(`the attribute ${name}`, 'a Resize without it');
  }
  chosen(call, 'keep_aspect_ratio_policy', { stretch: null });
  const { shape } = inputOf(call);
  const axes = intsOf(call, 'axes')?.map((axis) => normalizeAxis(shape.length, axis)) ?? range(shape.length);
  const [scales, sizes] = [optionalConstant(call, 2)?.data, optionalConstant(call, 3)?.data];
  return axes.reduce((x: Value, axis, i) => {
    const from = sizeOf(x, axis);
    const to = sizes?.[i] ?? Math.floor(Math.fround(from * (scales?.[i] ?? 0)));
    if (to < 1) throw malformed(`a length of ${to} for axis ${axis}`, 'scales or sizes for each axis');
    if (to !== from && to > lengthMax) throw unsupported(`a length of ${to} for axis ${axis}`, `at most ${lengthMax}`);
    return to === from ? x : resizedAlong(call, x, axis, { from, to, scale: scales?.[i] ?? to / from });
  }, inputOf(call));
}

/** Looks up an attribute's value in a table. The first entry is the default. */
function chosen<T>(call: Call, name: string, table: Readonly<Record<string, T>>): T {
  const known = Object.keys(table);
  const key = stringOf(call, name, known[0] as string);
  if (known.includes(key)) return table[key] as T;
  throw unsupported(`${name} "${key}"`, known.join(', '));
}

function resizedAlong(call: Call, x: Value, axis: number, lengths: Lengths): Value {
  const { net } = call;
  const positionOf = chosen(call, 'coordinate_transformation_mode', coordinates);
  const positions = range(lengths.to).map((entry) => Math.fround(positionOf(entry, lengths)));
  const inside = (entry: number): number => clampedIndex(entry, lengths.from);
  const at = (entries: readonly number[]): Value => gathered(net, x, axis, entries.map(inside));
  const filter = chosen(call, 'mode', filters);
  if (!filter) return at(positions.map(chosen(call, 'nearest_mode', roundings)));
  const a = floatOf(call, 'cubic_coeff_a', -0.75);
  const terms = range(2 * filter.reach, 1 - filter.reach).map((offset) => {
    const weights = positions.map((position) => filter.weight(Math.abs(Math.floor(position) + offset - position), a));
    const factors = floats(weights, x.shape.map(() => 1).with(axis, lengths.to));
    return product(net, at(positions.map((position) => Math.floor(position) + offset)), factors);
  });
  return terms.reduce((total, term) => sum(net, total, term));
}
