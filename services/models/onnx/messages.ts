// The ONNX protobuf messages that the exporter writes. Field numbers come from onnx.proto (github.com/onnx/onnx,
// Apache-2.0).

import protobuf from 'protobufjs';

const list = (type: string, id: number) => ({ rule: 'repeated', type, id }) as const;

const root = protobuf.Root.fromJSON({
  nested: {
    Model: {
      fields: {
        irVersion: { type: 'int64', id: 1 },
        producerName: { type: 'string', id: 2 },
        opsetImport: list('OperatorSet', 8),
        metadataProps: list('Entry', 14),
      },
    },
    OperatorSet: { fields: { domain: { type: 'string', id: 1 }, version: { type: 'int64', id: 2 } } },
    Entry: { fields: { key: { type: 'string', id: 1 }, value: { type: 'string', id: 2 } } },
    Graph: {
      fields: {
        node: list('Node', 1),
        name: { type: 'string', id: 2 },
        input: list('ValueInfo', 11),
        output: list('ValueInfo', 12),
      },
    },
    Node: {
      fields: {
        input: list('string', 1),
        output: list('string', 2),
        name: { type: 'string', id: 3 },
        opType: { type: 'string', id: 4 },
        attribute: list('Attribute', 5),
      },
    },
    Attribute: {
      fields: {
        name: { type: 'string', id: 1 },
        f: { type: 'float', id: 2 },
        i: { type: 'int64', id: 3 },
        ints: list('int64', 8),
        type: { type: 'int32', id: 20 },
      },
    },
    ValueInfo: { fields: { name: { type: 'string', id: 1 }, type: { type: 'Type', id: 2 } } },
    Type: { fields: { tensorType: { type: 'TensorType', id: 1 } } },
    TensorType: { fields: { elemType: { type: 'int32', id: 1 }, shape: { type: 'Shape', id: 2 } } },
    Shape: { fields: { dim: list('Dimension', 1) } },
    Dimension: { fields: { dimValue: { type: 'int64', id: 1 }, dimParam: { type: 'string', id: 2 } } },
    /** The values are in field 9, `raw_data`, which is written separately. */
    Tensor: {
      fields: {
        dims: list('int64', 1),
        dataType: { type: 'int32', id: 2 },
        name: { type: 'string', id: 8 },
        externalData: list('Entry', 13),
        dataLocation: { type: 'int32', id: 14 },
      },
    },
  },
});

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
  if (typeof value === 'number') return { name, i: value, type: attributeTypes.int };
  if ('float' in value) return { name, f: value.float, type: attributeTypes.float };
  return { name, ints: value, type: attributeTypes.ints };
}
