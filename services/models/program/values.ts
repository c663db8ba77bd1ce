// Creates the values of a program. Operations on constants, such as the scale of a normalization, are folded here and
// do not appear in exported files.

import type { Binary, Made, Operation, Result, Value, Values, ValueType } from './program.ts';

type Described = Pick<Value, 'name' | 'shape'> & { readonly type?: ValueType };

function newValue({ name, shape, type = 'float32' }: Described, made: Made): Value {
  return { name, shape, rank: shape.length, type, made };
}

export function inputValue(described: Described): Value {
  return newValue(described, { kind: 'input' });
}

export function constantValue(described: Described, read: () => Values): Value {
  return newValue(described, { kind: 'constant', read });
}

/** A vector of int64, such as a shape. */
export function integers(numbers: readonly number[]): Value {
  const described = { name: `[${numbers}]`, shape: [numbers.length], type: 'int64' } as const;
  return constantValue(described, () => BigInt64Array.from(numbers, BigInt));
}

export function resultValue(described: Described, operation: Operation, inputs: readonly Value[]): Result {
  return newValue(described, { kind: 'operation', operation, inputs }) as Result;
}

export function constantIn({ made }: Value): Float32Array | null {
  const values = made.kind === 'constant' ? made.read() : null;
  return values instanceof Float32Array ? values : null;
}

/** Whether the values are known before the program runs, and float32. */
export function isConstant({ made, type }: Value): boolean {
  return made.kind === 'constant' && type === 'float32';
}

const computed: Readonly<Record<Binary, (a: number, b: number) => number>> = {
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: (a, b) => a / b,
  maximum: Math.max,
  minimum: Math.min,
};

/** Folds a binary operation on constants. Returns null if it would need broadcasting along an inner axis. */
export function computedOfTwo(described: Described, kind: Binary, inputs: readonly [Value, Value]): Value | null {
  const [a, b] = inputs;
  const isEnd = (end: Value, whole: Value): boolean =>
    end.shape.every((size, axis) => size === whole.shape[whole.rank - end.rank + axis]);
  if (!inputs.every(isConstant) || !(isEnd(a, b) || isEnd(b, a))) return null;
  return constantValue(described, () => {
    const [left, right] = [constantIn(a) as Float32Array, constantIn(b) as Float32Array];
    return Float32Array.from({ length: Math.max(left.length, right.length) }, (_, i) =>
      computed[kind](left[i % left.length] as number, right[i % right.length] as number),
    );
  });
}

/** Folds a unary operation on a constant. */
export function computedOfOne(described: Described, input: Value, compute: (value: number) => number): Value {
  return constantValue(described, () => Float32Array.from(constantIn(input) as Float32Array, compute));
}

/** Slices a constant along its first axis. */
export function rowsOf(described: Described, input: Value, first: number): Value {
  const numbers = described.shape.reduce((product, size) => product * size, 1);
  const width = numbers / (described.shape[0] as number);
  return constantValue(described, () =>
    (constantIn(input) as Float32Array).subarray(first * width, first * width + numbers),
  );
}
