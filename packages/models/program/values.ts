// Creates the values of a program. Operations on constants, such as the scale of a normalization, are folded here and
// do not appear in exported files.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Binary, Operation, Producer, Result, Value, Values, ValueType } from './program.ts';

type ValueSpec = Pick<Value, 'name' | 'shape'> & { readonly type?: ValueType };

function newValue({ name, shape, type = 'float32' }: ValueSpec, producer: Producer): Value {
  return { name, shape, rank: shape.length, type, producer };
}

export function inputValue(spec: ValueSpec): Value {
  return newValue(spec, { kind: 'input' });
}

export function constantValue(spec: ValueSpec, read: () => Values): Value {
  return newValue(spec, { kind: 'constant', read });
}

/** A vector of int64, such as a shape. */
export function integers(elementCount: readonly number[]): Value {
  const spec = { name: `[${elementCount}]`, shape: [elementCount.length], type: 'int64' } as const;
  return constantValue(spec, () => BigInt64Array.from(elementCount, BigInt));
}

export function resultValue(spec: ValueSpec, operation: Operation, inputs: readonly Value[]): Result {
  return newValue(spec, { kind: 'operation', operation, inputs }) as Result;
}

export function constantIn({ producer }: Value): Float32Array | null {
  const values = producer.kind === 'constant' ? producer.read() : null;
  return values instanceof Float32Array ? values : null;
}

/** Whether the values are known before the program runs, and float32. */
export function isConstant({ producer, type }: Value): boolean {
  return producer.kind === 'constant' && type === 'float32';
}

export const binaryFunctions: Readonly<Record<Binary, (a: number, b: number) => number>> = {
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: (a, b) => a / b,
  maximum: Math.max,
  minimum: Math.min,
};

/** Folds a binary operation on constants. Returns null if it would need broadcasting along an inner axis. */
export function foldBinary(spec: ValueSpec, kind: Binary, inputs: readonly [Value, Value]): Value | null {
  const [a, b] = inputs;
  const isShapeSuffix = (end: Value, whole: Value): boolean =>
    end.shape.every((size, axis) => size === whole.shape[whole.rank - end.rank + axis]);
  if (!inputs.every(isConstant) || !(isShapeSuffix(a, b) || isShapeSuffix(b, a))) return null;
  return constantValue(spec, () => {
    const [left, right] = [constantIn(a) as Float32Array, constantIn(b) as Float32Array];
    return Float32Array.from({ length: Math.max(left.length, right.length) }, (_, i) =>
      binaryFunctions[kind](left[i % left.length] as number, right[i % right.length] as number),
    );
  });
}

/** Folds a unary operation on a constant. */
export function foldUnary(spec: ValueSpec, input: Value, compute: (value: number) => number): Value {
  return constantValue(spec, () => Float32Array.from(constantIn(input) as Float32Array, compute));
}

/** Slices a constant along its first axis. */
export function rowsOf(spec: ValueSpec, input: Value, first: number): Value {
  const elementCount = elementsOf(spec.shape);
  const width = elementCount / (spec.shape[0] as number);
  return constantValue(spec, () =>
    (constantIn(input) as Float32Array).subarray(first * width, first * width + elementCount),
  );
}
