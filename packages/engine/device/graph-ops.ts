// Shorthands for writing TensorFlow graphs directly, with the dtypes and operations that tfjs lacks.

import type { Attributes } from '../tensorflow/attributes.ts';
import type { Node, NodeBuilder, NodeInput } from '../tensorflow/graph.ts';
import { constantOf, type ElementType } from '../tensorflow/tensor-memory.ts';

/** A number becomes a constant with the dtype of the other operand. */
type Operand = Node | number;

export type GraphOps = ReturnType<typeof graphOps>;

export function graphOps(graph: NodeBuilder) {
  const op = (type: string, inputs: readonly NodeInput[], attributes?: Attributes): Node =>
    graph.operation(type, inputs, attributes)[0] as Node;
  const scalar = (value: number, dtype: ElementType = 'int32'): Node => graph.constant(constantOf([value], dtype, []));
  const vector = (values: ArrayLike<number>, dtype: ElementType = 'int32'): Node =>
    graph.constant(constantOf(values, dtype));
  const like = (operand: Operand, { dtype }: Node): Node =>
    typeof operand === 'number' ? scalar(operand, dtype) : operand;
  const binary =
    (type: string) =>
    (a: Node, b: Operand): Node =>
      op(type, [a, like(b, a)]);
  const reduction =
    (type: string) =>
    (x: Node, axes: readonly number[] = [...x.shape.keys()]): Node =>
      op(type, [x, vector(axes)]);
  return {
    graph,
    op,
    scalar,
    vector,
    add: binary('AddV2'),
    sub: binary('Sub'),
    mul: binary('Mul'),
    div: binary('RealDiv'),
    maximum: binary('Maximum'),
    minimum: binary('Minimum'),
    atLeast: binary('GreaterEqual'),
    atMost: binary('LessEqual'),
    and: binary('BitwiseAnd'),
    xor: binary('BitwiseXor'),
    shiftRight: binary('RightShift'),
    sum: reduction('Sum'),
    max: reduction('Max'),
    all: reduction('All'),
    select: (condition: Node, a: Node, b: Operand): Node => op('SelectV2', [condition, a, like(b, a)]),
    cast: (x: Node, dtype: ElementType): Node => op('Cast', [x], { DstT: { dtype } }),
    bitcast: (x: Node, dtype: ElementType): Node => op('Bitcast', [x], { type: { dtype } }),
    reshape: (x: Node, shape: readonly number[]): Node => op('Reshape', [x, vector(shape)]),
    gather: (x: Node, indices: Node, axis = 0): Node => op('GatherV2', [x, indices, scalar(axis)]),
    stack: (parts: readonly Node[]): Node => op('Pack', [parts]),
    concat: (parts: readonly Node[]): Node =>
      parts.length === 1 ? (parts[0] as Node) : op('ConcatV2', [parts, scalar(0)]),
    /** Splits an axis into parts of size 1. */
    split(x: Node, axis: number): Node[] {
      const count = x.shape[axis] as number;
      return graph.operation('Split', [scalar(axis), x], { num_split: { int: count } }, count);
    },
    /** A range of the first axis. It is a view without a copy if it starts and ends at a multiple of 64 bytes. */
    slice: (x: Node, start: number, size: number): Node =>
      op('Slice', [x, vector(x.shape.map(() => 0).with(0, start)), vector(x.shape.with(0, size))]),
  };
}
