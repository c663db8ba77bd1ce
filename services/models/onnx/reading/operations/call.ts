// What the translation of an operation gets: the node's inputs and attributes, and the network to add layers to.

import type { SourceNames } from '../../source-names.ts';
import type { Attribute, OnnxNode, StoredTensor } from '../onnx-model.ts';
import type { Network } from '../values/network.ts';
import { type Constant, isConstant, malformed, unsupported, type Value } from '../values/value.ts';

/** Translates a node, and returns its outputs. */
export type Operation = (call: Call) => Value | readonly Value[];
export type Operations = Readonly<Record<string, Operation>>;

export interface Call {
  readonly net: Network;
  readonly node: OnnxNode;
  /** The version of the standard operations that the file is of. */
  readonly version: number;
  /** The inputs, with undefined for one that is left out. */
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

/** An input that has to be known while the file is read, such as a kernel or a shape. */
export function constantOf(call: Call, index: number): Constant {
  const value = inputOf(call, index);
  if (isConstant(value)) return value;
  throw unsupported(`that its input "${call.node.input[index]}" depends on the picture`, 'a constant');
}

export function optionalConstant(call: Call, index: number): Constant | undefined {
  return call.inputs[index] && constantOf(call, index);
}

export function attributeOf({ node }: Call, name: string): Attribute | undefined {
  return node.attribute.find((attribute) => attribute.name === name);
}

export const intOf = (call: Call, name: string, usual: number): number => attributeOf(call, name)?.int ?? usual;
export const floatOf = (call: Call, name: string, usual: number): number => attributeOf(call, name)?.float ?? usual;
export const textOf = (call: Call, name: string, usual: string): string => attributeOf(call, name)?.text ?? usual;

/** Reads whole numbers from an attribute, or from the input that later versions of the operation have in its place. */
export function intsOf(call: Call, name: string, index = -1): readonly number[] | undefined {
  const given = optionalConstant(call, index);
  return given ? Array.from(given.data) : attributeOf(call, name)?.ints;
}

/** Counts an axis from the front. */
export function axisIn(rank: number, axis: number): number {
  if (axis >= -rank && axis < rank) return axis < 0 ? axis + rank : axis;
  throw malformed(`the axis ${axis}`, `one of ${rank}`);
}

/** The node's attribute `axis`, of its first input. */
export function axisOf(call: Call, usual: number): number {
  return axisIn(inputOf(call).shape.length, intOf(call, 'axis', usual));
}

/** What the file calls the node and its weights. `weights`: Thaw's names for the inputs from the second on. */
export function namesOf({ node }: Call, ...weights: readonly string[]): SourceNames {
  const named = weights.flatMap((name, i) => (node.input[i + 1] ? [[name, node.input[i + 1]]] : []));
  return { node: node.name, weights: Object.fromEntries(named) };
}
