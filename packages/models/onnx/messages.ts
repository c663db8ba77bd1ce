// The ONNX protobuf messages that Thaw reads and writes. Field numbers come from onnx.proto
// (github.com/onnx/onnx, Apache-2.0).

import protobuf from 'protobufjs';

const one = (type: string, id: number) => ({ type, id });
const list = (type: string, id: number) => ({ rule: 'repeated', type, id });

const messages = {
  Model: {
    irVersion: one('int64', 1),
    producer: one('string', 2),
    graph: one('Graph', 7),
    sets: list('Set', 8),
    metadata: list('Entry', 14),
  },
  Set: { domain: one('string', 1), version: one('int64', 2) },
  Entry: { key: one('string', 1), value: one('string', 2) },
  Graph: {
    nodes: list('Node', 1),
    name: one('string', 2),
    tensors: list('Tensor', 5),
    inputs: list('Value', 11),
    outputs: list('Value', 12),
  },
  Node: {
    input: list('string', 1),
    output: list('string', 2),
    name: one('string', 3),
    opType: one('string', 4),
    attribute: list('Attribute', 5),
    domain: one('string', 7),
    metadata: list('Entry', 9),
  },
  Attribute: {
    name: one('string', 1),
    float: one('float', 2),
    int: one('int64', 3),
    text: one('string', 4),
    tensor: one('Tensor', 5),
    floats: list('float', 7),
    ints: list('int64', 8),
    type: one('int32', 20),
  },
  Tensor: {
    dims: list('int64', 1),
    dataType: one('int32', 2),
    floats: list('float', 4),
    ints: list('int32', 5),
    longs: list('int64', 7),
    name: one('string', 8),
    raw: one('bytes', 9),
    doubles: list('double', 10),
    external: list('Entry', 13),
    dataLocation: one('int32', 14),
  },
  Value: { name: one('string', 1), type: one('Type', 2) },
  Type: { tensor: one('TensorType', 1) },
  TensorType: { dataType: one('int32', 1), shape: one('Shape', 2) },
  Shape: { dims: list('Dimension', 1) },
  Dimension: { size: one('int64', 1), name: one('string', 2) },
};

const root = protobuf.Root.fromJSON({
  nested: Object.fromEntries(Object.entries(messages).map(([name, fields]) => [name, { fields }])),
});

export const modelMessage = root.lookupType('Model');

/** Field numbers of the tensor data and of its enclosing messages. */
export const fieldNumbers = { graphOfModel: 7, initializerOfGraph: 5, dataOfTensor: 9 } as const;

export type MessageName = 'Model' | 'Graph' | 'Tensor';

export function encoded(message: MessageName, content: object): Uint8Array {
  const type = root.lookupType(message);
  return type.encode(type.fromObject(content)).finish();
}

export const elementTypes = { float32: 1, int32: 6, int64: 7 } as const;

/** A node attribute: a float, an integer or a list of integers. */
export type Attribute = { readonly float: number } | number | readonly number[];

const attributeTypes = { float: 1, int: 2, ints: 7 } as const;

export function attributeMessage(name: string, value: Attribute): object {
  if (typeof value === 'number') return { name, int: value, type: attributeTypes.int };
  if ('float' in value) return { name, float: value.float, type: attributeTypes.float };
  return { name, ints: value, type: attributeTypes.ints };
}
