// Adds LoRA adapters to a graph. A Dense or convolution layer gets a parallel branch (down-projection, scale,
// up-projection) that is added before its activation. In the final model, adapters are merged into their base layers.

import { elementsOf, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Adapter, Graph } from '../graph.ts';
import { addLayer } from '../infer.ts';
import type { Layer } from '../layers/layer.ts';
import { activationOf } from '../layers/layer-config.ts';
import { initialWeights } from '../weights/initial-weights.ts';

/** Returns the paths of an adapter's trainable layers, LoRA's A and B. */
export function adapterLayers({ layer }: Pick<Adapter, 'layer'>): readonly [down: string, up: string] {
  return [`${layer}_adapter_down`, `${layer}_adapter_up`];
}

/** Returns the paths of an adapter's parallel branch, and of the layer that adds it to the base layer's output. */
export function adapterPaths(adapter: Pick<Adapter, 'layer'>) {
  const [down, up] = adapterLayers(adapter);
  return { branch: [down, `${adapter.layer}_adapter_scale`, up], sum: `${adapter.layer}_adapted` } as const;
}

/** Returns the weight names of LoRA's A and B matrices. */
export function adapterKernels(adapter: Pick<Adapter, 'layer'>): readonly [down: string, up: string] {
  const [down, up] = adapterLayers(adapter);
  return [`${down}/kernel`, `${up}/kernel`];
}

/** Returns the model with these adapters. Adapters for layers that it lacks are ignored. */
export function withAdapters(graph: Graph, adapters: readonly Adapter[]): Graph {
  const adapterByLayer = new Map(adapters.map((adapter) => [adapter.layer, adapter]));
  const layers = new Map<string, Layer>();
  const replacements = new Map<string, string>();
  for (const { dropout, ...layer } of graph.layers) {
    const inputs = layer.inputs.map((input) => replacements.get(input) ?? input);
    const adapter = adapterByLayer.get(layer.path);
    const last = adapter ? addAdapted(layers, { ...layer, inputs }, adapter) : layer.path;
    if (adapter) replacements.set(layer.path, last);
    else layers.set(layer.path, { ...layer, inputs });
    // Dropout applies to the sum of the layer and its adapter.
    if (dropout) layers.set(last, { ...(layers.get(last) as Layer), dropout });
  }
  const found = adapters.filter(({ layer }) => replacements.has(layer));
  return {
    ...graph,
    layers: [...layers.values()],
    output: replacements.get(graph.output) ?? graph.output,
    adapters: found,
  };
}

/** Adds the layers of one adapter. Returns the path of the layer whose output replaces the base layer's. */
function addAdapted(layers: Map<string, Layer>, layer: Layer, adapter: Adapter): string {
  const { path, config, inputs } = layer;
  const [down, up] = adapterLayers(adapter);
  const activation = activationOf(layer);
  addLayer(layers, activation === 'linear' ? layer : { ...layer, config: { ...config, activation: 'linear' } });
  addLayer(layers, { ...downProjection(layer, adapter.rank), path: down, inputs });
  const scaled = { path: `${path}_adapter_scale`, kind: 'Rescaling', config: { scale: adapter.scale }, inputs: [down] };
  addLayer(layers, scaled);
  addLayer(layers, { ...upProjection(layer), path: up, inputs: [scaled.path] });
  const sum = addLayer(layers, { path: `${path}_adapted`, kind: 'Add', config: {}, inputs: [path, up] }).path;
  if (activation === 'linear') return sum;
  const activationLayer = {
    path: `${path}_adapted_activation`,
    kind: 'Activation',
    config: { activation: config.activation },
  };
  return addLayer(layers, { ...activationLayer, inputs: [sum] }).path;
}

/** Initializes A with Kaiming uniform, as PEFT does. */
const initializer = {
  class_name: 'VarianceScaling',
  config: { scale: 1 / 3, mode: 'fan_in', distribution: 'uniform' },
};
const plain = { use_bias: false, activation: 'linear', kernel_initializer: initializer };

/** The down-projection, with the base layer's kernel size and `rank` outputs. */
function downProjection({ kind, config }: Layer, rank: number): Pick<Layer, 'kind' | 'config'> {
  if (kind === 'Dense') return { kind, config: { units: rank, ...plain } };
  return { kind, config: { ...config, filters: rank, ...plain } };
}

/** The pointwise up-projection from `rank` channels to the base layer's outputs. */
function upProjection({ kind, outputShape }: Layer): Pick<Layer, 'kind' | 'config'> {
  const outputs = outputShape.at(-1);
  if (kind === 'Dense') return { kind, config: { units: outputs, ...plain } };
  return { kind, config: { filters: outputs, kernel_size: outputShape.slice(0, -1).map(() => 1), ...plain } };
}

/** Removes the adapters from a model. */
export function withoutAdapters(graph: Graph): Graph {
  const { adapters, ...rest } = graph;
  if (!adapters) return graph;
  const byPath = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const replacements = new Map<string, string>();
  const added = new Set<string>();
  const activations = new Map<string, unknown>();
  for (const adapter of adapters) {
    const { layer } = adapter;
    const activationLayer = byPath.get(`${layer}_adapted_activation`);
    if (activationLayer) activations.set(layer, activationLayer.config.activation);
    for (const path of [`${layer}_adapted`, `${layer}_adapted_activation`]) replacements.set(path, layer);
    for (const path of adapterPaths(adapter).branch) added.add(path);
  }
  const layers = graph.layers
    .filter(({ path }) => !added.has(path) && !replacements.has(path))
    .map((layer) => {
      const { path, config } = layer;
      const restoredConfig = activations.has(path) ? { ...config, activation: activations.get(path) } : config;
      return {
        ...layer,
        config: restoredConfig,
        inputs: layer.inputs.map((input) => replacements.get(input) ?? input),
      };
    });
  return { ...rest, layers, output: replacements.get(graph.output) ?? graph.output };
}

/** Returns the adapters' initial weights. B starts at zero, so the model's output is initially unchanged. */
export function initialAdapterWeights({ layers, adapters = [] }: Graph, seed: number): Weights {
  const [downs, ups] = [0, 1].map((part) => new Set(adapters.map((adapter) => adapterLayers(adapter)[part])));
  const sampled = initialWeights(
    layers.filter(({ path }) => downs?.has(path)),
    seed,
  );
  const zeros = layers
    .filter(({ path }) => ups?.has(path))
    .flatMap(({ weights }) => weights)
    .map(({ name, shape }) => [name, { shape, data: new Float32Array(elementsOf(shape)) }] as const);
  return new Map([...sampled, ...zeros]);
}
