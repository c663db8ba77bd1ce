// The SavedModel protobuf messages that the exporter writes. Field numbers come from TensorFlow's .proto files
// (github.com/tensorflow/tensorflow, core/framework and core/protobuf, Apache-2.0).

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import protobuf from 'protobufjs';
import { largeField, type Pieces } from '../large-fields.ts';
import type { Values, ValueType } from '../program/program.ts';

const list = (type: string, id: number) => ({ rule: 'repeated', type, id }) as const;
const byName = (type: string, id: number) => ({ keyType: 'string', type, id }) as const;

const root = protobuf.Root.fromJSON({
  nested: {
    SavedModel: { fields: { savedModelSchemaVersion: { type: 'int64', id: 1 } } },
    MetaGraph: {
      fields: { metaInfo: { type: 'MetaInfo', id: 1 }, signatures: byName('Signature', 5) },
    },
    MetaInfo: { fields: { tags: list('string', 4) } },
    Signature: {
      fields: {
        inputs: byName('TensorInfo', 1),
        outputs: byName('TensorInfo', 2),
        methodName: { type: 'string', id: 3 },
      },
    },
    TensorInfo: {
      fields: { name: { type: 'string', id: 1 }, dtype: { type: 'int32', id: 2 }, shape: { type: 'Shape', id: 3 } },
    },
    Versions: { fields: { versions: { type: 'Version', id: 4 } } },
    Version: { fields: { producer: { type: 'int32', id: 1 } } },
    Node: {
      fields: {
        name: { type: 'string', id: 1 },
        op: { type: 'string', id: 2 },
        input: list('string', 3),
        attr: byName('Attribute', 5),
      },
    },
    Attribute: {
      oneofs: { value: { oneof: ['list', 's', 'i', 'f', 'b', 'type', 'shape'] } },
      fields: {
        list: { type: 'List', id: 1 },
        s: { type: 'bytes', id: 2 },
        i: { type: 'int64', id: 3 },
        f: { type: 'float', id: 4 },
        b: { type: 'bool', id: 5 },
        type: { type: 'int32', id: 6 },
        shape: { type: 'Shape', id: 7 },
      },
    },
    List: { fields: { i: list('int64', 3) } },
    Shape: { fields: { dim: list('Dimension', 2) } },
    Dimension: { fields: { size: { type: 'int64', id: 1 } } },
    /** The values are in field 4, `tensor_content`, which is written separately. */
    Tensor: { fields: { dtype: { type: 'int32', id: 1 }, tensorShape: { type: 'Shape', id: 2 } } },
    /** The key of an entry in a node's attribute map. The value is field 2. */
    EntryKey: { fields: { key: { type: 'string', id: 1 } } },
  },
});

export type MessageName = 'SavedModel' | 'MetaGraph' | 'Versions' | 'Node' | 'Tensor' | 'EntryKey';

export function encoded(message: MessageName, content: object): Uint8Array {
  const type = root.lookupType(message);
  return type.encode(type.fromObject(content)).finish();
}

/** Numbers of fields that hold the graph. */
export const fieldNumbers = { metaGraphOfModel: 2, graphOfMetaGraph: 2, nodeOfGraph: 1 } as const;

export const dataTypes = { float32: 1, int32: 3, int64: 9, bool: 10 } as const satisfies Record<
  ValueType | 'bool',
  number
>;

export const shapeMessage = (shape: readonly number[]): object => ({ dim: shape.map((size) => ({ size })) });

interface Constant {
  readonly name: string;
  readonly type: ValueType;
  readonly shape: readonly number[];
  readonly data: Values;
}

/** A node that holds a constant, as a field of the graph. */
export function constantNode({ name, type, shape, data }: Constant): Pieces {
  const [attributesOfNode, valueOfEntry, tensorOfAttribute, contentOfTensor] = [5, 2, 8, 4];
  const dtype = dataTypes[type];
  const tensor = encoded('Tensor', { dtype, tensorShape: shapeMessage(shape) });
  const attribute = largeField(tensorOfAttribute, [tensor, ...largeField(contentOfTensor, [viewBytes(data)])]);
  const entry = [encoded('EntryKey', { key: 'value' }), ...largeField(valueOfEntry, attribute)];
  const node = encoded('Node', { name, op: 'Const', attr: { dtype: { type: dtype } } });
  return largeField(fieldNumbers.nodeOfGraph, [node, ...largeField(attributesOfNode, entry)]);
}
