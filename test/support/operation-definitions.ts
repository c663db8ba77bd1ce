// Reference implementations of the primitive-operation layers, elementwise in float64. A sample is a list of rows along
// its last axis.

import type { Layer } from '@thaw/graph/layers/layer.ts';

type Rows = readonly (readonly number[])[];

interface Call {
  readonly config: Layer['config'];
  readonly inputs: readonly Rows[];
  /** The shape of the first input. */
  readonly shape: readonly number[];
  weight(name: string): Rows;
}

/** 2/√π times the integral of exp(-t²) from 0 to x, by the midpoint rule. */
function erf(x: number): number {
  let sum = 0;
  for (let i = 0; i < 1000; i++) sum += Math.exp(-((((i + 0.5) * x) / 1000) ** 2));
  return (2 / Math.sqrt(Math.PI)) * x * (sum / 1000);
}
const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

const functions: Readonly<Record<string, (x: number) => number>> = {
  abs: Math.abs,
  erf,
  exp: Math.exp,
  log: Math.log,
  softplus: (x) => Math.log(1 + Math.exp(x)),
  sqrt: Math.sqrt,
};

const operations: Readonly<Record<string, (a: number, b: number) => number>> = {
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: (a, b) => a / b,
  maximum: Math.max,
  minimum: Math.min,
};

export const operationDefinitions: Readonly<Record<string, (call: Call) => Rows>> = {
  Table: ({ weight }) => weight('table'),
  Pointwise: ({ config, inputs: [x = []] }) =>
    x.map((row) => row.map((value) => functions[String(config.function)]?.(value) as number)),
  Clip: ({ config, inputs: [x = []] }) =>
    x.map((row) => row.map((value) => Math.min(Number(config.max), Math.max(Number(config.min), value)))),
  Arithmetic({ config, inputs: [x = [], second], weight }) {
    const other = second ?? weight('table');
    return x.map((row, i) =>
      row.map((value, j) => {
        const own = other[i % other.length] ?? [];
        const pair: [number, number] = [value, own[j % own.length] as number];
        return operations[String(config.operation)]?.(
          ...((config.reversed ? pair.reverse() : pair) as typeof pair),
        ) as number;
      }),
    );
  },
  Take({ config, inputs: [x = []], shape }) {
    const [axis, indices] = [Number(config.axis), config.indices as number[]];
    return filled(shape.with(axis, indices.length), (place) =>
      at(x, shape, place.with(axis, indices[place[axis] as number] as number)),
    );
  },
  Reduction({ config, inputs: [x = []], shape }) {
    const axes = config.axes as number[];
    const kept = (place: readonly number[]): string => place.filter((_, axis) => !axes.includes(axis)).join();
    const reduced = shape.map((size, axis) => (axes.includes(axis) ? 1 : size));
    return filled(reduced, (place) => {
      const values = indicesIn(shape).flatMap((other) => (kept(other) === kept(place) ? at(x, shape, other) : []));
      return config.operation === 'mean' ? mean(values) : Math.max(...values);
    });
  },
  MatrixProduct({ config, inputs: [left = [], right = []], shape: [count = 0, rows = 0] }) {
    const height = right.length / count;
    return left.map((row, i) => {
      const matrix = right.slice(Math.floor(i / rows) * height).slice(0, height);
      const columns = config.transposed
        ? matrix
        : (matrix[0] ?? []).map((_, j) => matrix.map((own) => own[j] as number));
      return columns.map((column) => column.reduce((sum, value, k) => sum + value * (row[k] as number), 0));
    });
  },
};

function indicesIn(shape: readonly number[]): number[][] {
  return shape.reduce<number[][]>(
    (places, size) => places.flatMap((place) => Array.from({ length: size }, (_, i) => [...place, i])),
    [[]],
  );
}

function at(x: Rows, shape: readonly number[], place: readonly number[]): number {
  const row = place.slice(0, -1).reduce((sum, index, axis) => sum * (shape[axis] as number) + index, 0);
  return x[row]?.[place.at(-1) as number] as number;
}

function filled(shape: readonly number[], valueAt: (place: readonly number[]) => number): Rows {
  return indicesIn(shape.slice(0, -1)).map((row) =>
    Array.from({ length: shape.at(-1) as number }, (_, i) => valueAt([...row, i])),
  );
}
