// Collects the nodes and constants of an ONNX graph. It tracks each value's name per layout, and inserts a Transpose
// when a value is needed in the other layout.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { constantNames, uniqueNames } from '../program/file-names.ts';
import type { Value, Values } from '../program/program.ts';
import { constantValue, integers } from '../program/values.ts';
import { channelsFirstConstant, channelsFirstOrder, channelsLastOrder, type Layout } from './channels-first.ts';
import { type Attribute, attributeMessage, type elementTypes } from './messages.ts';

export interface StoredConstant {
  readonly name: string;
  readonly shape: readonly number[];
  readonly type: keyof typeof elementTypes;
  readonly data: Values;
}

export interface NewNode {
  /** Node name, if it differs from the output name. */
  readonly name?: string | undefined;
  readonly type: string;
  /** Names of the inputs. */
  readonly inputs: readonly string[];
  readonly attributes?: Readonly<Record<string, Attribute>>;
}

export interface GraphBuilder {
  readonly nodes: readonly object[];
  readonly constants: readonly StoredConstant[];
  /** Adds a node and returns the name of its output, which begins with `name`. */
  add(name: string, node: NewNode): string;
  /** Returns the name of a constant, storing it on first use. `form` converts its layout. */
  constant(value: Value, form?: (tensor: Tensor) => Tensor): string;
  /** Stores a constant vector of integers and returns its name. */
  integers(numbers: readonly number[]): string;
  /** Stores a float32 scalar constant and returns its name. */
  number(value: number): string;
  /** Registers the name of a value in a layout. */
  register(value: Value, layout: Layout, name: string): void;
  hasLayout(value: Value, layout: Layout): boolean;
  /** Name of a value in a layout. */
  nameOf(value: Value, layout: Layout): string;
}

/** `reserved`: names of the file's inputs and outputs. */
export function graphBuilder(reserved: readonly string[]): GraphBuilder {
  const nodes: object[] = [];
  const constants: StoredConstant[] = [];
  const nameOfConstant = constantNames();
  const namesByLayout = new Map<Value, Partial<Record<Layout, string>>>();
  const freeName = uniqueNames(reserved);
  const add: GraphBuilder['add'] = (outputName, { name: nodeName, type, inputs, attributes = {} }) => {
    const name = freeName(outputName);
    const attribute = Object.entries(attributes).map(([key, value]) => attributeMessage(key, value));
    const called = nodeName === undefined || nodeName === outputName ? name : freeName(nodeName);
    nodes.push({ name: called, opType: type, input: inputs, output: [name], attribute });
    return name;
  };
  const constant: GraphBuilder['constant'] = (value, form) =>
    nameOfConstant(value, form?.name ?? '', () => {
      const { name: called, producer, shape, type } = value;
      invariant(producer.kind === 'constant', `${called} is defined before it is read`);
      const data = producer.read();
      const changed = form && data instanceof Float32Array ? form({ shape, data }) : { shape, data };
      const name = freeName(called);
      constants.push({ name, type, ...changed });
      return name;
    });
  const addTranspose = (value: Value, layout: Layout): string => {
    const from = namesByLayout.get(value)?.[layout === 'first' ? 'last' : 'first'];
    invariant(from !== undefined, `${value.name} is defined before it is read`);
    const perm = layout === 'first' ? channelsFirstOrder(value.rank) : channelsLastOrder(value.rank);
    return add(`${value.name}/channels_${layout}`, { type: 'Transpose', inputs: [from], attributes: { perm } });
  };
  const register: GraphBuilder['register'] = (value, layout, name) => {
    namesByLayout.set(value, { ...namesByLayout.get(value), [layout]: name });
  };
  return {
    nodes,
    constants,
    add,
    constant,
    integers: (numbers) => constant(integers(numbers)),
    number: (value) => constant(constantValue({ name: String(value), shape: [] }, () => Float32Array.of(value))),
    register,
    hasLayout: (value, layout) => namesByLayout.get(value)?.[layout] !== undefined,
    nameOf(value, layout) {
      if (value.producer.kind === 'constant')
        return constant(value, layout === 'first' ? channelsFirstConstant : undefined);
      const name = namesByLayout.get(value)?.[layout] ?? addTranspose(value, layout);
      register(value, layout, name);
      return name;
    },
  };
}
