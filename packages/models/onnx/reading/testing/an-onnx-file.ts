// Builds small ONNX files for tests, and runs imported models.

import * as tf from '@tensorflow/tfjs-core';
import { modelMessage } from '../../messages.ts';
import '@tensorflow/tfjs-backend-cpu';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { layerOutput } from '../../../../../test/support/layer-gradients.ts';
import type { StoredTensor } from '../onnx-model.ts';

/** The node name is also its output name. An operator of another domain is written `DOMAIN:OPERATION`. */
export type NodeRow = readonly [name: string, operation: string, inputs: string, attributes?: Record<string, number[]>];

export interface FileOptions {
  readonly nodes: readonly NodeRow[];
  /** The shapes of the weights, by their names. */
  readonly weights?: Readonly<Record<string, readonly number[]>>;
  /** The shape of the input `x`, with 0 for a dynamic dimension. */
  readonly input?: readonly number[];
  /** Name of an external data file in which every weight starts at offset 0. */
  readonly dataFile?: string;
  readonly version?: number;
}

export function someNumbers(shape: readonly number[]): Tensor {
  return { shape, data: Float32Array.from({ length: elementsOf(shape) }, (_, i) => Math.sin(1 + 7 * i)) };
}

/** Builds a decoded tensor with empty defaults. */
export function aTensor(fields: Partial<StoredTensor>): StoredTensor {
  const lists = { floats: [], ints: [], longs: [], doubles: [], external: [] };
  return { name: 'w', dims: [2], dataType: 1, raw: new Uint8Array(), ...lists, ...fields };
}

export function anOnnxFile({
  nodes,
  weights = {},
  input = [1, 3, 8, 8],
  dataFile,
  version = 17,
}: FileOptions): Uint8Array {
  const graph = {
    nodes: nodes.map(([name, operation, inputs, attributes = {}]) => ({
      name,
      opType: operation.replace(/.*:/, ''),
      domain: operation.replace(/:?\w+$/, ''),
      input: inputs.split(' '),
      output: [name],
      attribute: Object.entries(attributes).map(([key, ints]) => ({ name: key, ints, int: ints[0] })),
    })),
    tensors: Object.entries(weights).map(([name, dims]) => ({
      name,
      dims,
      dataType: 1,
      ...(dataFile ? { external: [{ key: 'location', value: dataFile }] } : { raw: viewBytes(someNumbers(dims).data) }),
    })),
    inputs: [{ name: 'x', type: { tensor: { dataType: 1, shape: { dims: input.map((size) => ({ size })) } } } }],
    outputs: [{ name: nodes.at(-1)?.[0] }],
  };
  return modelMessage.encode(modelMessage.fromObject({ sets: [{ version }], graph })).finish();
}

/** Computes a model's output for a batch, in plain JavaScript. */
export async function outputOf(
  { graph, weights }: { readonly graph: Graph; readonly weights: Weights },
  input: Tensor,
): Promise<Float32Array> {
  await tf.setBackend('cpu');
  return layerOutput({ name: '', kinds: [], graph }, { input, weights: new Map(weights) }).get(
    'output',
  ) as Float32Array;
}
