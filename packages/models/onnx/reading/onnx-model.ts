// Decodes the nodes of an ONNX file without reading tensor values.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modelMessage } from '../messages.ts';

export interface OnnxModel {
  /** Opset version of the default domain. */
  readonly version: number;
  /** The name of the program that wrote the file. */
  readonly producer: string;
  readonly metadata: ReadonlyMap<string, string>;
  /** The nodes that the output depends on, each after its inputs. */
  readonly nodes: readonly OnnxNode[];
  readonly tensors: readonly StoredTensor[];
  readonly inputs: readonly OnnxInput[];
  /** The name of the one output that is read. */
  readonly output: string;
}

export interface OnnxNode {
  readonly name: string;
  readonly opType: string;
  readonly domain: string;
  /** Input value names. An omitted optional input has an empty name. */
  readonly input: readonly string[];
  readonly output: readonly string[];
  readonly attribute: readonly Attribute[];
  readonly metadata: readonly Entry[];
}

/** A node attribute. Only one of the value fields is set. */
export interface Attribute {
  readonly name: string;
  readonly float: number;
  readonly int: number;
  readonly text: string;
  readonly tensor: StoredTensor | null;
  readonly floats: readonly number[];
  readonly ints: readonly number[];
}

export interface StoredTensor {
  readonly name: string;
  readonly dims: readonly number[];
  readonly dataType: number;
  readonly raw: Uint8Array;
  readonly floats: readonly number[];
  readonly ints: readonly number[];
  readonly longs: readonly number[];
  readonly doubles: readonly number[];
  /** External data reference: `location`, `offset` and `length`. */
  readonly external: readonly Entry[];
}

export interface OnnxInput {
  readonly name: string;
  readonly dataType: number;
  /** Dimensions, with null for a dynamic one. */
  readonly shape: readonly (number | null)[];
}

interface Entry {
  readonly key: string;
  readonly value: string;
}

interface Decoded {
  readonly producer: string;
  readonly sets: readonly { readonly domain: string; readonly version: number }[];
  readonly metadata: readonly Entry[];
  readonly graph:
    | (Pick<OnnxModel, 'nodes' | 'tensors'> & Readonly<Record<'inputs' | 'outputs', readonly DecodedValue[]>>)
    | null;
}

interface DecodedValue {
  readonly name: string;
  readonly type: {
    readonly tensor: {
      readonly dataType: number;
      readonly shape: { readonly dims: readonly { readonly size: number }[] } | null;
    } | null;
  } | null;
}

/** Output names of transformers exports that take priority over the first output. */
const preferredOutputs = ['logits', 'image_embeds', 'pooler_output'];

/** Decodes the file; `what` names it in errors. Throws ModelInvalid. */
export function decodeModel(file: Uint8Array, what: string): OnnxModel {
  const { producer, sets, metadata, graph } = decodeMessage(file, what);
  const outputs = graph?.outputs.map(({ name }) => name) ?? [];
  const output = preferredOutputs.find((name) => outputs.includes(name)) ?? outputs[0];
  if (!graph || output === undefined) {
    throw new ThawError('ModelInvalid', `${what}: found no graph with an output; expected an ONNX model`);
  }
  const nodes = nodesFor(output, graph.nodes);
  const read = new Set(nodes.flatMap(({ input }) => input));
  const tensors = graph.tensors.filter(({ name }) => read.has(name));
  // Older files list their weights among the inputs.
  const stored = new Set(tensors.map(({ name }) => name));
  return {
    version: sets.find(isStandard)?.version ?? 0,
    producer,
    metadata: byKey(metadata),
    nodes,
    tensors,
    inputs: graph.inputs.filter(({ name }) => read.has(name) && !stored.has(name)).map(inputOf),
    output,
  };
}

export function isStandard({ domain }: { readonly domain: string }): boolean {
  return domain === '' || domain === 'ai.onnx';
}

export function byKey(entries: readonly Entry[]): ReadonlyMap<string, string> {
  return new Map(entries.map(({ key, value }) => [key, value]));
}

export function decodeMessage(file: Uint8Array, what: string): Decoded {
  try {
    return modelMessage.toObject(modelMessage.decode(file), { longs: Number, defaults: true }) as Decoded;
  } catch (cause) {
    throw new ThawError('ModelInvalid', `${what} is not a valid ONNX file: ${(cause as Error).message}`, { cause });
  }
}

function nodesFor(output: string, nodes: readonly OnnxNode[]): OnnxNode[] {
  const wanted = new Set([output]);
  const needed: OnnxNode[] = [];
  for (const node of nodes.toReversed()) {
    if (!node.output.some((name) => name !== '' && wanted.has(name))) continue;
    needed.push(node);
    for (const name of node.input) wanted.add(name);
  }
  return needed.reverse();
}

function inputOf({ name, type }: DecodedValue): OnnxInput {
  const { dataType = 0, shape } = type?.tensor ?? {};
  return { name, dataType, shape: shape?.dims.map(({ size }) => (size > 0 ? size : null)) ?? [] };
}
