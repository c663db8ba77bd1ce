// The context for translating one operator: the node's inputs and attributes, and the builder that receives layers.

import type { SourceNames } from '../../source-names.ts';
import type { Attribute, OnnxNode, StoredTensor } from '../onnx-model.ts';
import type { ModelBuilder } from '../values/model-builder.ts';
import { type Constant, isConstant, malformed, unsupported, type Value } from '../values/value.ts';

/** Translates a node, and returns its outputs. */
export type Operation = (call: Call) => Value | readonly Value[];
export type Operations = Readonly<Record<string, Operation>>;

export interface Call {
  readonly net: ModelBuilder;
  readonly node: OnnxNode;
  /** Opset version of the file. */
  readonly version: number;
  /** The inputs, with undefined for an omitted one. */
  readonly inputs: readonly (Value | undefined)[];
  /** Whether an input comes straight from a node with weights, and is read by no other node. */
  isFresh(index: number): boolean;
  readTensor(tensor: StoredTensor): Constant;
}

export function inputOf({ inputs }: Call, index = 0): Value {
  const value = inputs[index];
  if (value) return value;
  throw malformed(`no input ${index + 1}`, 'one');
}

export function allInputs(call: Call): Value[] {
  return [inputOf(call), ...call.inputs.slice(1).map((_, index) => inputOf(call, index + 1))];
}

/** Returns an input that must be constant at import time, such as a kernel or a shape. */
export function constantOf(call: Call, index: number): Constant {
  const value = inputOf(call, index);
  if (isConstant(value)) return value;
  throw unsupported(`that its input "${call.node.input[index]}" depends on the image`, 'a constant');
}

export function optionalConstant(call: Call, index: number): Constant | undefined {
  return call.inputs[index] && constantOf(call, index);
}

export function attributeOf({ node }: Call, name: string): Attribute | undefined {
  return node.attribute.find((attribute) => attribute.name === name);
}

export const intOf = (call: Call, name: string, fallback: number): number => attributeOf(call, name)?.int ?? fallback;
export const floatOf = (call: Call, name: string, fallback: number): number =>
  attributeOf(call, name)?.float ?? fallback;
export const stringOf = (call: Call, name: string, fallback: string): string =>
  attributeOf(call, name)?.text ?? fallback;

/** Reads integers from an attribute, or from the input that replaces the attribute in later opsets. */
export function intsOf(call: Call, name: string, index = -1): readonly number[] | undefined {
  const given = optionalConstant(call, index);
  return given ? Array.from(given.data) : attributeOf(call, name)?.ints;
}

/** Normalizes a possibly negative axis. */
export function normalizeAxis(rank: number, axis: number): number {
  if (axis >= -rank && axis < rank) return axis < 0 ? axis + rank : axis;
  throw malformed(`the axis ${axis}`, `an axis of a rank-${rank} tensor`);
}

/** Returns the `axis` attribute, normalized for the first input. */
export function axisOf(call: Call, fallback: number): number {
  return normalizeAxis(inputOf(call).shape.length, intOf(call, 'axis', fallback));
}

/** Returns the original node and weight names. `weights` lists Thaw's names for the inputs after the first. */
export function namesOf({ node }: Call, ...weights: readonly string[]): SourceNames {
  const named = weights.flatMap((name, i) => (node.input[i + 1] ? [[name, node.input[i + 1]]] : []));
  return { node: node.name, weights: Object.fromEntries(named) };
}
