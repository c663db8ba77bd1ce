// Records a traced graph as a list of instructions, so that it can be divided into regions before TensorFlow runs it. A
// scratch graph infers the shapes. Mixed precision is applied here: a compiled matmul's operands and result are rounded
// to bfloat16, and every other operation stays float32.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Attributes } from '../tensorflow/attributes.ts';
import {
  type FedForm,
  type GraphBuilder,
  type Node,
  type NodeBuilder,
  type NodeInput,
  transposeOf,
} from '../tensorflow/graph.ts';
import type { Pointer } from '../tensorflow/library.ts';
import { type Constant, constantOf, type ElementType } from '../tensorflow/tensor-memory.ts';
import { usesBfloat16 } from './op-classes.ts';

export interface Instruction {
  /** The position on the tape, which is a topological order. */
  readonly index: number;
  /** The type of TensorFlow's operation, or `SliceAfter` for NodeBuilder.slice(). */
  readonly type: string;
  readonly inputs: readonly (Value | readonly Value[])[];
  readonly outputs: readonly Value[];
  /** The number of the block's forward or backward pass that it belongs to; null if it runs op by op. */
  readonly scope: number | null;
  /** With the type and the inputs, this determines the outputs. */
  readonly parameters: unknown;
  /** Adds the instruction to a graph. */
  emit(graph: NodeBuilder, inputs: readonly NodeInput[]): Node[];
}

export interface Value extends Node {
  readonly producer: Instruction;
}

/** The value whose memory a view shares. */
export function viewed(value: Value): Value {
  return value.producer.type === 'Reshape' ? viewed(value.producer.inputs[0] as Value) : value;
}

export class Tape implements NodeBuilder {
  readonly instructions: Instruction[] = [];
  /** Whether the matmuls and convolutions of compiled scopes use bfloat16. */
  isMixed: boolean;
  readonly #scratch: GraphBuilder;
  readonly #producers = new Map<Pointer, Instruction>();
  readonly #rounded = new Map<Value, Node>();
  #scope: number | null = null;
  #scopes = 0;
  #isFloat32Scope = false;

  constructor(scratch: GraphBuilder, isMixed: boolean) {
    this.#scratch = scratch;
    this.isMixed = isMixed;
  }

  get isCompiling(): boolean {
    return this.#scope !== null;
  }

  /** Ends the current scope. The next instructions form a compiled scope, or run op by op. */
  beginScope(isCompiled: boolean, isFloat32 = false): void {
    this.#scope = isCompiled ? this.#scopes++ : null;
    this.#isFloat32Scope = isFloat32;
  }

  valueAt({ oper, index }: Node): Value {
    const value = this.#producers.get(oper)?.outputs[index];
    invariant(value !== undefined, 'a node of another graph is used on a tape');
    return value;
  }

  placeholder(dtype: ElementType, shape: readonly number[], { half, isTransposed }: FedForm = {}): Node {
    if (isTransposed) return transposeOf(this, this.placeholder(dtype, shape.toReversed(), { half }));
    return this.#record('Placeholder', [], null, (graph) => [graph.placeholder(dtype, shape, { half })])[0] as Node;
  }

  constant(constant: Constant): Node {
    const copy = { ...constant, values: constant.values.slice() };
    const bytes = Buffer.from(copy.values.buffer).toString('base64');
    return this.#record('Const', [], bytes, (graph) => [graph.constant(copy)])[0] as Node;
  }

  operation(type: string, inputs: readonly NodeInput[], attributes: Attributes = {}, outputs = 1): Node[] {
    const record = (operands: readonly NodeInput[]): Node[] =>
      this.#record(type, operands, attributes, (graph, nodes) => graph.operation(type, nodes, attributes, outputs));
    const isMixed = this.isMixed && this.isCompiling && !this.#isFloat32Scope;
    if (!(isMixed && usesBfloat16(type, inputs.flat()))) return record(inputs);
    const operands = inputs.flat().map((node) => (node.dtype === 'float32' ? this.rounded(node) : node));
    return record(operands).map((node) => this.#cast(node, 'float32'));
  }

  slice(node: Node, part: Parameters<NodeBuilder['slice']>[1], after: Node): Node {
    return this.#record('SliceAfter', [node, after], part, (graph, [whole, first]) => [
      graph.slice(whole as Node, part, first as Node),
    ])[0] as Node;
  }

  /** Converts to bfloat16. All views of a tensor share one copy, so the backward pass finds that of the forward pass. */
  rounded(node: Node): Node {
    const value = this.valueAt(node);
    const { type, inputs } = value.producer;
    if (type === 'Reshape') {
      const shape = this.constant(constantOf(value.shape, 'int32'));
      return this.operation('Reshape', [this.rounded(inputs[0] as Value), shape])[0] as Node;
    }
    const copy = this.#rounded.get(value) ?? this.#cast(value, 'bfloat16');
    this.#rounded.set(value, copy);
    return copy;
  }

  dispose(): void {
    this.#scratch.dispose();
  }

  #cast(node: Node, dtype: ElementType): Node {
    return this.operation('Cast', [node], { DstT: { dtype } })[0] as Node;
  }

  #record(type: string, nodes: readonly NodeInput[], parameters: unknown, emit: Instruction['emit']): Node[] {
    const inputs = nodes.map((node) => ('oper' in node ? this.valueAt(node) : node.map((one) => this.valueAt(one))));
    const outputs: Value[] = [];
    const producer = { index: this.instructions.length, type, inputs, outputs, scope: this.#scope, parameters, emit };
    for (const node of emit(this.#scratch, nodes)) {
      outputs.push({ ...node, producer });
      this.#producers.set(node.oper, producer);
    }
    this.instructions.push(producer);
    return outputs;
  }
}
