// Collects the nodes of a TensorFlow graph and sanitizes their names.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { largeField, type Pieces } from '../large-fields.ts';
import { constantNames, uniqueNames } from '../program/file-names.ts';
import type { Value } from '../program/program.ts';
import { constantValue, integers } from '../program/values.ts';
import { constantNode, dataTypes, encoded, fieldNumbers } from './messages.ts';

/** Node attributes. A plain string is a dtype name, and plain numbers are integers. */
export type Attributes = Readonly<
  Record<
    string,
    | boolean
    | keyof typeof dataTypes
    | { readonly text: string }
    | { readonly float: number }
    | number
    | readonly number[]
  >
>;

export interface NewNode {
  readonly op: string;
  /** Names of the inputs. */
  readonly inputs: readonly string[];
  readonly attributes: Attributes;
}

export interface GraphBuilder {
  readonly nodes: readonly Pieces[];
  /** Adds a node and returns its name, which begins with `name`. */
  add(name: string, node: NewNode): string;
  /** Adds a complete node message as it is. */
  addWhole(node: object): void;
  /** Stores an int64 vector constant and returns its name. `integer` and `number` store int64 and float32 scalars. */
  integers(numbers: readonly number[]): string;
  integer(value: number): string;
  /** Stores an int64 constant of shape [rows, 2], such as paddings, and returns its name. */
  pairs(rows: readonly (readonly [number, number])[]): string;
  number(value: number): string;
  register(value: Value, name: string): void;
  nameOf(value: Value): string;
}

/** `reserved`: names of the file's inputs and outputs. */
export function graphBuilder(reserved: readonly string[]): GraphBuilder {
  const nodes: Pieces[] = [];
  const nodeNames = new Map<Value, string>();
  const nameOfConstant = constantNames();
  const unique = uniqueNames(reserved);
  const freeName = (baseName: string): string =>
    unique(baseName.replaceAll(/[^\w./>-]/g, '_').replace(/^[^A-Za-z0-9.]+/, '') || 'constant');
  const addWhole = (node: object): void => {
    nodes.push(largeField(fieldNumbers.nodeOfGraph, [encoded('Node', node)]));
  };
  const constant = (value: Value): string =>
    nameOfConstant(value, '', () => {
      const { name: valueName, producer, shape, type } = value;
      invariant(producer.kind === 'constant', `${valueName} is defined before it is read`);
      const name = freeName(valueName);
      nodes.push(constantNode({ name, type, shape, data: producer.read() }));
      return name;
    });
  return {
    nodes,
    add(baseName, { op, inputs, attributes }) {
      const name = freeName(baseName);
      const attr = Object.fromEntries(Object.entries(attributes).map(([key, value]) => [key, attributeOf(value)]));
      addWhole({ name, op, input: inputs, attr });
      return name;
    },
    addWhole,
    integers: (numbers) => constant(integers(numbers)),
    pairs: (rows) => constant({ ...integers(rows.flat()), shape: [rows.length, 2] }),
    integer: (value) =>
      constant(constantValue({ name: `${value}`, shape: [], type: 'int64' }, () => BigInt64Array.of(BigInt(value)))),
    number: (value) => constant(constantValue({ name: `${value}`, shape: [] }, () => Float32Array.of(value))),
    register: (value, name) => {
      nodeNames.set(value, name);
    },
    nameOf: (value) => nodeNames.get(value) ?? constant(value),
  };
}

function attributeOf(value: Attributes[string]): object {
  if (typeof value === 'boolean') return { b: value };
  if (typeof value === 'string') return { type: dataTypes[value] };
  if (typeof value === 'number') return { i: value };
  if ('text' in value) return { s: Buffer.from(value.text) };
  if ('float' in value) return { f: value.float };
  return { list: { i: value } };
}
