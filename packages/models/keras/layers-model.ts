// Reads the topology of a tfjs layers-model (Keras functional or Sequential, as in model.json) into a Graph. Nested
// models are inlined as `backbone/outer/inner`. Training-only layers are skipped. Weight values are read elsewhere.

import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { isOnlyInTraining } from '@thaw/graph/layers/only-in-training.ts';
import type { ChannelOrder } from '@thaw/graph/weights/channel-order.ts';
import { invalid } from '../model-invalid.ts';
import { channelOrderKind, type KerasLayer, withoutOperations } from './keras-operations.ts';

export interface ReadOptions {
  /** First part of every layer path. */
  readonly prefix: string;
  /** Shape of one sample, used for the dynamic dimensions of the model's input. */
  readonly inputShape?: readonly number[] | undefined;
}

export interface ReadModel {
  readonly graph: Graph;
  /** Paths of the training-only layers, which are omitted from the graph. */
  readonly skipped: readonly string[];
  /** Channel permutations omitted from the graph. withChannelOrder() folds them into the weights. */
  readonly channelOrders: readonly ChannelOrder[];
}

/** Maximum number of layers. Known models have up to about a thousand. */
const layersMax = 10_000;

const nestedKinds = new Set(['Model', 'Functional', 'Sequential']);

/** Reads a model. `topology`: model.json's modelTopology. Throws ModelInvalid. */
export function readLayersModel(topology: unknown, options: ReadOptions): ReadModel {
  const root = (topology as { model_config?: unknown } | null)?.model_config ?? topology;
  const model = asModel(root, 'the model');
  const layers = new Map<string, Layer>();
  const left = { skipped: [], channelOrders: [] };
  const output = inline(model, { path: options.prefix, layers, inputs: [], inputShape: options.inputShape, left });
  const [input, ...others] = [...layers.values()].filter(({ kind }) => kind === 'InputLayer');
  if (!input) throw invalid('the model has no InputLayer; give the first layer a batch_input_shape');
  if (others.length > 0) {
    const paths = [input, ...others].map(({ path }) => path).join(', ');
    throw invalid(`the model has ${others.length + 1} inputs (${paths}); expected 1`);
  }
  return { graph: { version: graphVersion, layers: [...layers.values()], input: input.path, output }, ...left };
}

interface Scope {
  readonly path: string;
  readonly layers: Map<string, Layer>;
  /** Paths of the layers that feed a nested model; empty for the outermost one. */
  readonly inputs: readonly string[];
  readonly inputShape?: ReadOptions['inputShape'];
  /** Collects the layers and channel permutations that are omitted from the graph. */
  readonly left: { readonly skipped: string[]; readonly channelOrders: ChannelOrder[] };
}

/** Adds the model's layers to the scope and returns the path of its output. */
function inline(model: KerasLayer, scope: Scope): string {
  return model.class_name === 'Sequential' ? inlineSequential(model, scope) : inlineFunctional(model, scope);
}

function inlineSequential(model: KerasLayer, scope: Scope): string {
  const listed = Array.isArray(model.config) ? model.config : model.config.layers;
  if (!Array.isArray(listed) || listed.length === 0) throw invalid(`${scope.path}: a Sequential without layers`);
  let last = scope.inputs[0];
  for (const raw of listed) {
    const layer = asModel(raw, scope.path);
    const name = nameOf(layer, scope.path);
    if (last === undefined && layer.class_name !== 'InputLayer' && !nestedKinds.has(layer.class_name)) {
      const config = { batch_input_shape: layer.config.batch_input_shape ?? layer.config.batch_shape };
      last = addToScope({ class_name: 'InputLayer', config: { ...config, name: `${name}_input` } }, scope, []);
    }
    last =
      layer.class_name === 'InputLayer' && last !== undefined
        ? last
        : addToScope(layer, scope, last === undefined ? [] : [last]);
  }
  return last as string;
}

function inlineFunctional(model: KerasLayer, scope: Scope): string {
  const listed = model.config.layers;
  if (!Array.isArray(listed)) throw invalid(`${scope.path}: found no list of layers`);
  const outputs = new Map<string, string>();
  const inputNames = namesOf(model.config.input_layers, scope.path);
  if (listed.length > layersMax) throw tooMany(scope.path, listed.length);
  const layers = withoutOperations(listed.map((raw) => asModel(raw, scope.path)));
  const waiting = layers.map((layer) => ({ layer, inbound: inboundOf(layer, scope.path) }));
  while (waiting.length > 0) {
    const index = waiting.findIndex(({ inbound }) => inbound.every((name) => outputs.has(name)));
    const [next] = index < 0 ? [] : waiting.splice(index, 1);
    if (!next) throw invalid(`${scope.path}: the layers form a cycle, or an input is missing`);
    const { layer, inbound } = next;
    const name = nameOf(layer, scope.path);
    const fed = scope.inputs[inputNames.indexOf(name)];
    if (layer.class_name === 'InputLayer' && fed !== undefined) outputs.set(name, fed);
    else {
      const inputs = inbound.map((from) => outputs.get(from) as string);
      outputs.set(name, addToScope(layer, scope, inputs));
    }
  }
  const [output, ...more] = namesOf(model.config.output_layers, scope.path);
  if (output === undefined) throw invalid(`${scope.path}: found no output_layers; expected 1`);
  if (more.length > 0) throw invalid(`${scope.path}: found ${more.length + 1} outputs; expected 1`);
  const found = outputs.get(output);
  if (found === undefined) throw invalid(`${scope.path}: its output "${output}" is not a layer`);
  return found;
}

/** Adds one layer, or the layers of a nested model, and returns the path of the output. */
function addToScope(layer: KerasLayer, scope: Scope, inputs: readonly string[]): string {
  const path = `${scope.path}/${nameOf(layer, scope.path)}`;
  if (nestedKinds.has(layer.class_name)) return inline(layer, { ...scope, path, inputs });
  const [input] = inputs;
  if (input !== undefined && isOnlyInTraining(classOf(layer))) {
    scope.left.skipped.push(path);
    return input;
  }
  if (input !== undefined && layer.class_name === channelOrderKind) {
    const { order } = layer.config;
    scope.left.channelOrders.push({ after: input, order: Array.isArray(order) ? (order as number[]) : 'reversed' });
    return input;
  }
  const config = layer.class_name === 'InputLayer' ? withShape(layer.config, scope.inputShape) : layer.config;
  if (scope.layers.size >= layersMax) throw tooMany(path, scope.layers.size + 1);
  if (scope.layers.has(path)) throw invalid(`${path}: two layers have this name`);
  addLayer(scope.layers, { path, kind: classOf(layer), config, inputs });
  return path;
}

/** Returns a layer's class. The registered name distinguishes a custom class from a Keras class of the same name. */
function classOf({ class_name: name, registered_name: registered }: KerasLayer): string {
  return typeof registered === 'string' ? registered : name;
}

function withShape(config: Record<string, unknown>, sampleShape: ReadOptions['inputShape']): Record<string, unknown> {
  const shape: unknown = config.batch_input_shape ?? config.batch_shape;
  if (!sampleShape || !Array.isArray(shape)) return config;
  // An image model may be used for clips. The frame axis is dropped here.
  const trailingShape = sampleShape.slice(-(shape.length - 1));
  if (shape.length !== trailingShape.length + 1) return config;
  return {
    ...config,
    batch_input_shape: [null, ...trailingShape.map((size, axis) => (shape[axis + 1] as unknown) ?? size)],
  };
}

/** Returns the names of a layer's inputs, in order. Rejects shared layers (called more than once). */
function inboundOf(layer: KerasLayer, where: string): string[] {
  const path = `${where}/${nameOf(layer, where)}`;
  const nodes = layer.inbound_nodes ?? [];
  if (!Array.isArray(nodes)) throw invalid(`${path}: malformed inbound_nodes`);
  if (nodes.length > 1) throw invalid(`${path}: the layer is called ${nodes.length} times; expected once`);
  const [node = []] = nodes as unknown[];
  if (Array.isArray(node)) {
    requireInference(node.flat().find(isOptions), path);
    return namesOf(node, path);
  }
  const { args, kwargs } = (node ?? {}) as { args?: unknown; kwargs?: unknown };
  requireInference(kwargs, path);
  return keras3Names(args, path);
}

const isOptions = (part: unknown): boolean => typeof part === 'object' && part !== null && 'training' in part;

/** Rejects a layer called with `training=True`, which would apply dropout or batch statistics during inference. */
function requireInference(options: unknown, path: string): void {
  if ((options as { training?: unknown } | null | undefined)?.training !== true) return;
  throw invalid(`${path}: found a call with training=True; expected a call that follows the model's training mode`);
}

/** Extracts the layer names from a reference, ["name", 0, 0], or a list of references. */
function namesOf(references: unknown, path: string): string[] {
  if (!Array.isArray(references)) return [];
  if (typeof references[0] === 'string') return [references[0]];
  return references.map((reference: unknown) => {
    const name: unknown = Array.isArray(reference) ? reference[0] : undefined;
    if (typeof name === 'string') return name;
    throw invalid(`${path}: found the reference ${JSON.stringify(reference)}; expected ["layer", 0, 0]`);
  });
}

/**
 * Names in the arguments of a call, as Keras 3 writes them: tensors are {config: {keras_history: ["name", 0, 0]}}, or
 * lists of these.
 */
function keras3Names(args: unknown, path: string): string[] {
  if (!Array.isArray(args)) throw invalid(`${path}: malformed inbound_nodes`);
  return args.flatMap((argument: unknown) => {
    if (Array.isArray(argument)) return keras3Names(argument, path);
    const history = (argument as { config?: { keras_history?: unknown } } | null)?.config?.keras_history;
    if (Array.isArray(history)) return namesOf(history, path);
    throw invalid(`${path}: found the argument ${JSON.stringify(argument)}; expected tensors only`);
  });
}

function tooMany(path: string, found: number): ThawError {
  return invalid(`${path}: found ${found} layers; expected at most ${layersMax}`);
}

function nameOf(layer: KerasLayer, where: string): string {
  const name = layer.name ?? layer.config.name;
  if (typeof name === 'string' && name !== '') return name;
  throw invalid(`${where}: a ${layer.class_name} layer without a name`);
}

function asModel(raw: unknown, where: string): KerasLayer {
  const layer = raw as Partial<KerasLayer> | null;
  if (layer && typeof layer.class_name === 'string' && layer.config && typeof layer.config === 'object') {
    return layer as KerasLayer;
  }
  throw invalid(`${where}: found no class_name and config; expected a Keras model as in a tfjs layers-model`);
}
