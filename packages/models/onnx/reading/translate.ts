// Translates an ONNX graph into Thaw layers, node by node, for a fixed image size.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { graphVersion } from '@thaw/graph/graph.ts';
import { ancestorsOf } from '@thaw/graph/head.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Model } from '@thaw/graph/weights/channel-order.ts';
import type { ImageInput } from './image-input.ts';
import { withBlocks } from './named-blocks.ts';
import { byKey, type OnnxModel, type OnnxNode } from './onnx-model.ts';
import type { Call, Operation } from './operations/call.ts';
import { operationOf } from './operations/operations.ts';
import { type DataFiles, readTensor } from './stored-tensors.ts';
import { arranged } from './values/arrange.ts';
import { type ModelBuilder, modelBuilder } from './values/model-builder.ts';
import { isConstant, malformed, type Value } from './values/value.ts';
import { memoryOrder, viewOf } from './values/views.ts';

export interface TranslateOptions {
  readonly input: ImageInput;
  /** Image height and width. */
  readonly size: readonly [number, number];
  readonly files: DataFiles;
}

/**
 * Translates a model whose operations are all known. Throws NotSupported or ModelInvalid, naming the node and not the
 * file.
 */
export function translate(model: OnnxModel, { input, size, files }: TranslateOptions): Model {
  const net = modelBuilder();
  const { name, areChannelsLast } = input;
  const onnx = { name, areChannelsLast };
  const images = net.add({ kind: 'InputLayer', config: { batch_input_shape: [null, ...size, 3], onnx }, inputs: [] });
  const values = new Map<string, Value>();
  values.set(name, areChannelsLast ? viewOf(images, [1, ...size, 3]) : viewOf(images, [1, 3, ...size], [2, 3, 1]));
  for (const tensor of model.tensors) values.set(tensor.name, { ...readTensor(tensor, files), weight: tensor.name });
  translateNodes(model, { net, values, files });
  const output = values.get(model.output);
  if (!output || isConstant(output))
    throw malformed(`that ${model.output} does not depend on the image`, 'an output that does');
  const last = arranged(net, output, memoryOrder(output));
  return pruned(net, images, last);
}

interface Translating {
  readonly net: ModelBuilder;
  /** The values that are still to be read, by their names. */
  readonly values: Map<string, Value>;
  readonly files: DataFiles;
}

function translateNodes({ nodes, version, output }: OnnxModel, { net, values, files }: Translating): void {
  const readers = new Map([[output, 1]]);
  for (const name of nodes.flatMap(({ input }) => input)) readers.set(name, (readers.get(name) ?? 0) + 1);
  const lastReader = new Map(nodes.flatMap((node) => node.input.map((name) => [name, node])));
  const linearOutputs = new Set(
    nodes.filter(({ opType }) => /^(Conv|Gemm|MatMul)$/.test(opType)).flatMap((node) => node.output),
  );
  for (const node of nodes) {
    net.begin({ module: moduleOf(node), operation: node.opType });
    const isFresh: Call['isFresh'] = (index) => {
      const name = node.input[index] ?? '';
      return linearOutputs.has(name) && readers.get(name) === 1;
    };
    const results = atNode(node, () => {
      const inputs = node.input.map((name) => (name === '' ? undefined : valueNamed(name, values)));
      const call: Call = { net, node, version, inputs, isFresh, readTensor: (tensor) => readTensor(tensor, files) };
      return [(operationOf(node) as Operation)(call)].flat();
    });
    for (const name of node.input) if (lastReader.get(name) === node) values.delete(name);
    for (const [index, result] of results.entries()) values.set(node.output[index] ?? '', result);
  }
}

function valueNamed(name: string, values: ReadonlyMap<string, Value>): Value {
  const value = values.get(name);
  if (value) return value;
  throw malformed(`the input "${name}"`, 'the first output of an earlier node, or a weight');
}

/** Prefixes translation errors with the node's name. A RangeError comes from an invalid array size. */
function atNode<T>({ name, opType, output }: OnnxNode, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    if (!(cause instanceof ThawError || cause instanceof RangeError)) throw cause;
    const code = cause instanceof ThawError && cause.code === 'NotSupported' ? cause.code : 'ModelInvalid';
    throw new ThawError(code, `the node "${name || output[0]}" (${opType}): ${cause.message}`, { cause });
  }
}

/** Prunes the layers that were used only for their shape. */
function pruned({ layers: all, weights, modules }: ModelBuilder, input: Layer, output: Layer): Model {
  const layers = withBlocks(ancestorsOf({ layers: [...all.values()] }, output.path), modules);
  const names = new Set(layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  return {
    graph: { version: graphVersion, layers, input: input.path, output: output.path },
    weights: new Map([...weights].filter(([name]) => names.has(name))),
  };
}

/** Returns a node's module in the original model, such as `layer4.1.conv2`; empty if the file does not record it. */
export function moduleOf(node: OnnxNode): string {
  const [output = ''] = node.output;
  // Thaw names a value after its layer, even if the node keeps another exporter's name.
  if (output.startsWith('backbone/')) return moduleFromPath(output.slice('backbone'.length));
  return moduleFromKernel(node) ?? moduleFromScopes(node) ?? moduleFromPath(node.name);
}

/** Prefers the kernel's name, because the node may be named after a normalization that was folded into it. */
function moduleFromKernel({ opType, input: [, kernel = ''] }: OnnxNode): string | undefined {
  return /^(Conv|Gemm|MatMul)$/.test(opType) ? /^([\w.]+)\.weight$/.exec(kernel)?.[1] : undefined;
}

/** PyTorch's exporter records "['', 'layer4', 'layer4.1', 'layer4.1.conv2', 'conv2d_19']". */
function moduleFromScopes({ metadata }: OnnxNode): string | undefined {
  const scopes = byKey(metadata).get('pkg.torch.onnx.name_scopes') ?? '';
  return /'([^']*)', '[^']*'\]$/.exec(scopes)?.[1];
}

/**
 * PyTorch's older exporter calls a node `/layer4/layer4.1/conv2/Conv`: a member of a list repeats the list's name. tf2onnx
 * writes such paths too.
 */
function moduleFromPath(name: string): string {
  const parts = name.replace(/^\//, '').split('/').slice(0, -1);
  return parts.filter((part, i) => !parts[i + 1]?.startsWith(`${part}.`)).join('.');
}
