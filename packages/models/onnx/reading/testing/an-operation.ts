// Translates a single ONNX node for tests. Tensors are written as nested lists, as in the ONNX examples.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { graphVersion } from '@thaw/graph/graph.ts';
import type { Attribute, OnnxNode } from '../onnx-model.ts';
import type { Operation } from '../operations/call.ts';
import { operations } from '../operations/operations.ts';
import { readTensor } from '../stored-tensors.ts';
import { arranged } from '../values/arrange.ts';
import { floats, integers } from '../values/constants.ts';
import { type ModelBuilder, modelBuilder } from '../values/model-builder.ts';
import { type Constant, isConstant, range, type Value } from '../values/value.ts';
import { viewOf } from '../values/views.ts';
import { outputOf } from './an-onnx-file.ts';

export type Nested = number | readonly Nested[];
/** Lists are float tensors. An omitted input is null. */
export type Input = Nested | Value | null;
export type Attributes = Readonly<Record<string, number | string | readonly number[] | Pick<Attribute, 'tensor'>>>;

/** An operation of an earlier opset is `OPERATION@VERSION`. */
export type Case = readonly [operation: string, inputs: readonly Input[], expected: Nested, attributes?: Attributes];
export type Refusal = readonly [operation: string, inputs: readonly Input[], message: RegExp, attributes?: Attributes];

const isNested = (input: Nested | Value): input is Nested => typeof input === 'number' || Array.isArray(input);
const shapeOf = (x: Nested = 0): number[] => (typeof x === 'number' ? [] : [x.length, ...shapeOf(x[0])]);
const numbersOf = (x: Nested): number[] => (typeof x === 'number' ? [x] : x.flatMap(numbersOf));
const valueFor = (x: Nested | Value): Value => (isNested(x) ? floats(numbersOf(x), shapeOf(x)) : x);

/** An integer or boolean tensor. */
export const intTensor = (x: Nested): Constant => integers(numbersOf(x), shapeOf(x));

/** Adds an input layer and returns it as a symbolic tensor. */
export function symbolicInput(shape: readonly number[], net = modelBuilder()): Value {
  const config = { batch_input_shape: [null, shape.reduce((product, size) => product * size, 1)] };
  return viewOf(net.add({ kind: 'InputLayer', config, inputs: [] }), shape);
}

function attributeFor([name, value]: readonly [string, Attributes[string]]): Attribute {
  const empty = { name, float: 0, int: 0, text: '', tensor: null, floats: [], ints: [] };
  if (typeof value === 'number') return { ...empty, float: Math.fround(value), int: value };
  if (typeof value === 'string') return { ...empty, text: value };
  return 'tensor' in value ? { ...empty, ...value } : { ...empty, floats: value, ints: value };
}

interface NodeOptions {
  readonly attributes?: Attributes | undefined;
  /** How many outputs the node has. */
  readonly outputs?: number;
  readonly net?: ModelBuilder;
}

/** The outputs of a node. */
export function translated(operation: string, inputs: readonly Input[], options: NodeOptions = {}): Value[] {
  const { attributes = {}, outputs = 1, net = modelBuilder() } = options;
  const [opType = '', version = 20] = operation.split('@');
  const node: OnnxNode = {
    name: 'node',
    opType,
    domain: '',
    metadata: [],
    input: inputs.map((_, i) => `input${i}`),
    output: range(outputs).map((i) => `output${i}`),
    attribute: Object.entries(attributes).map(attributeFor),
  };
  const given = (operations[opType] as Operation)({
    net,
    node,
    version: Number(version),
    inputs: inputs.map((input) => (input === null ? undefined : valueFor(input))),
    isFresh: () => false,
    readTensor: (tensor) => readTensor(tensor, new Map()),
  });
  return [given].flat();
}

export function assertNear(found: Value | undefined, expected: Nested): void {
  assert.ok(found && isConstant(found));
  assert.deepEqual(found.shape, shapeOf(expected));
  const isNear = (one: number, i: number): boolean =>
    Math.abs(one - (found.data[i] as number)) <= 1e-5 * Math.max(1, Math.abs(one));
  assert.ok(numbersOf(expected).every(isNear), `found ${found.data}; expected ${numbersOf(expected)}`);
}

/** Runs the layers of a node, with the input at `index` as the model input. */
async function runAsLayers([operation, inputs, , attributes]: Case, index: number): Promise<Constant> {
  const net = modelBuilder();
  const { shape, data } = valueFor(inputs[index] ?? 0) as Constant;
  const [y] = translated(operation, inputs.with(index, symbolicInput(shape, net)), { attributes, net }) as [Value];
  if (isConstant(y)) return y;
  const { path: output } = arranged(net, y, range(y.shape.length));
  const graph = { version: graphVersion, layers: [...net.layers.values()], input: 'backbone/input', output } as const;
  const sample = { shape: [1, data.length], data: Float32Array.from(data) };
  return { shape: y.shape, data: await outputOf({ graph, weights: net.weights }, sample) };
}

function titleOf([operation, inputs, , attributes]: Case | Refusal): string {
  const shapes = inputs.map((input) => (input === null ? 'none' : `[${valueFor(input).shape}]`));
  return [operation, ...shapes, ...(attributes ? [JSON.stringify(attributes)] : [])].join(' ');
}

/** Tests each case with constant inputs, and again with each input in `symbolic` as the model input. */
export function testCases(name: string, cases: readonly Case[], symbolic: readonly number[] = [0]): void {
  test(name, async () => {
    for (const one of cases) {
      const [operation, inputs, expected, attributes] = one;
      const net = modelBuilder();
      symbolicInput([1], net);
      try {
        const [y] = translated(operation, inputs, { attributes, net });
        // Operators with weights become layers even if their input is constant.
        if (symbolic.length === 0 || net.layers.size === 1) assertNear(y, expected);
        for (const index of symbolic) assertNear(await runAsLayers(one, index), expected);
      } catch (cause) {
        throw new Error(`${titleOf(one)}: ${(cause as Error).message}`, { cause });
      }
    }
  });
}

export function testRefusals(name: string, code: 'NotSupported' | 'ModelInvalid', cases: readonly Refusal[]): void {
  test(name, () => {
    for (const one of cases) {
      const [operation, inputs, message, attributes] = one;
      assert.throws(() => translated(operation, inputs, { attributes }), { code, message }, titleOf(one));
    }
  });
}
