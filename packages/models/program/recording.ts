// Records a program operation by operation, with readable names and dynamic dimensions.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { numberedName } from '@thaw/graph/keras-name.ts';
import { samples } from './dynamic-axes.ts';
import type { Operation, Value, ValueType } from './program.ts';
import { constantValue, integers, resultValue } from './values.ts';

export type Operand = Value | number;
export type Shape = readonly number[];

export interface Recording {
  /** Sets the layer that the next values belong to. */
  begin(layer: string): void;
  /** The name of the layer's next value of this kind. */
  nameOf(kind: string): string;
  add(operation: Operation, inputs: readonly Value[], shape: Shape, type?: ValueType): Value;
  /** Wraps a number as a scalar constant. */
  valueFor(operand: Operand): Value;
  isDynamic(size: number): boolean;
  /** Returns the run-time value of a dynamic dimension: int64, [1]. */
  dynamicSize(size: number): Value;
  /** Registers another prime as a dynamic dimension whose run-time value is `value`: int64, [1]. */
  addDynamicSize(size: number, value: Value): void;
  /** Returns the run-time size of an axis: int64, [1]. */
  sizeOf(value: Value, axis: number): Value;
  /** A shape as an input of an operation: int64. */
  shapeValue(shape: Shape): Value;
}

export interface RecordingOptions {
  /** An input whose leading dimensions are the dynamic ones. */
  readonly input: Value;
  /** The prime that represents the sequence length, if it is dynamic. */
  readonly tokens?: number | undefined;
}

export function startRecording({ input, tokens }: RecordingOptions): Recording {
  const counts = new Map<string, number>();
  const known = new Map<string, Value>();
  let layer = '';
  const once = (key: string, make: () => Value): Value => {
    const found = known.get(key) ?? make();
    known.set(key, found);
    return found;
  };
  const nameOf = (kind: string): string => numberedName(counts, layer === '' ? kind : `${layer}/${kind}`);
  const add: Recording['add'] = (operation, inputs, shape, type = 'float32') =>
    resultValue({ name: nameOf(operation.kind), shape, type }, operation, inputs);
  const sizeOf = (value: Value, axis: number): Value => {
    const shape = once(`shape of ${value.name}`, () => add({ kind: 'shape' }, [value], [value.rank], 'int64'));
    return add({ kind: 'slice', begin: [axis], size: [1] }, [shape], [1], 'int64');
  };
  const primes = [samples, ...(tokens === undefined ? [] : [tokens])];
  const isDynamic = (size: number): boolean => primes.some((prime) => size % prime === 0);
  const dynamicSize = (size: number): Value =>
    once(`size ${size}`, () => {
      const prime = primes.find((one) => size % one === 0);
      invariant(prime !== undefined && !isDynamic(size / prime), `a size of ${size} cannot be read from the input`);
      if (size === prime) return sizeOf(input, primes.indexOf(prime));
      return add({ kind: 'mul' }, [dynamicSize(prime), integers([size / prime])], [1], 'int64');
    });
  return {
    begin(path) {
      layer = path;
    },
    nameOf,
    add,
    valueFor: (operand) =>
      typeof operand === 'number'
        ? once(`number ${operand}`, () =>
            constantValue({ name: String(operand), shape: [] }, () => Float32Array.of(operand)),
          )
        : operand,
    isDynamic,
    dynamicSize,
    addDynamicSize(size, value) {
      primes.push(size);
      known.set(`size ${size}`, value);
    },
    sizeOf,
    shapeValue(shape) {
      if (shape.filter(isDynamic).length < 2) return integers(shape.map((size) => (isDynamic(size) ? -1 : size)));
      return once(`shape ${shape}`, () => {
        const sizes = shape.map((size) => (isDynamic(size) ? dynamicSize(size) : integers([size])));
        return add({ kind: 'concat', axis: 0 }, sizes, [shape.length], 'int64');
      });
    },
  };
}
