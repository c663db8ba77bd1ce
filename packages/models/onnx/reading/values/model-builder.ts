// Accumulates the model during ONNX translation: its layers, their names and their weight values.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Settings, Shape } from '@thaw/graph/layers/layer-kind.ts';
import { requireFinite } from '@thaw/graph/weights/finite-weights.ts';
import { uniqueNames } from '../../../program/file-names.ts';
import type { SourceNames } from '../../source-names.ts';
import { type Constant, malformed } from './value.ts';

export interface NewLayer {
  readonly kind: string;
  readonly config?: Settings;
  readonly inputs: readonly Layer[];
  /** Weight values in the layer's layout, keyed by the last part of the weight name. */
  readonly weights?: Readonly<Record<string, Constant | undefined>>;
  /** Original node and weight names, if the layer corresponds to a whole node. */
  readonly names?: SourceNames | undefined;
}

/** The node that is being translated. */
export interface NodeScope {
  /** The node's module, such as `blocks.3.attn`; empty if the file does not record it. */
  readonly module: string;
  readonly operation: string;
}

export interface ModelBuilder {
  readonly layers: ReadonlyMap<string, Layer>;
  readonly weights: ReadonlyMap<string, Tensor>;
  /** The modules of the layers, by their paths. */
  readonly modules: ReadonlyMap<string, string>;
  /** Sets the node that the next layers belong to. */
  begin(scope: NodeScope): void;
  add(layer: NewLayer): Layer;
  /** Adds a single-input layer without weights, or reuses an identical one. */
  shared(kind: string, config: Settings, input: Layer): Layer;
  /** Adds config and weights to a layer that has no consumers yet. */
  amend(layer: Layer, more: Pick<NewLayer, 'config' | 'weights'>): Layer;
  /** The layer that was added last. */
  latest(): Layer;
}

export function modelBuilder(): ModelBuilder {
  const layers = new Map<string, Layer>();
  const weights = new Map<string, Tensor>();
  const modules = new Map<string, string>();
  const sharedLayers = new Map<string, Layer>();
  const freeName = uniqueNames([]);
  let scope: NodeScope = { module: '', operation: 'input' };
  let latest = '';
  const storeWeights = (layer: Layer, values: NewLayer['weights'] = {}): Layer => {
    for (const { name, shape } of layer.weights) {
      const value = values[name.slice(layer.path.length + 1)];
      if (value) weights.set(name, weightOf(value, name, shape));
      invariant(weights.has(name), `${name} has a value`);
    }
    return layer;
  };
  const add: ModelBuilder['add'] = ({ kind, config = {}, inputs, weights: values, names }) => {
    latest = `backbone/${freeName(nameOf(scope, kind, names))}`;
    modules.set(latest, scope.module);
    const paths = inputs.map(({ path }) => path);
    const layer = { path: latest, kind, config: { ...config, ...(names && { onnx: names }) }, inputs: paths };
    return storeWeights(addLayer(layers, layer), values);
  };
  return {
    layers,
    weights,
    modules,
    begin(next) {
      scope = next;
    },
    add,
    shared(kind, config, input) {
      const key = JSON.stringify([kind, config, input.path]);
      const layer = sharedLayers.get(key) ?? add({ kind, config, inputs: [input] });
      sharedLayers.set(key, layer);
      return layer;
    },
    amend: (layer, more) =>
      storeWeights(addLayer(layers, { ...layer, config: { ...layer.config, ...more.config } }), more.weights),
    latest: () => layers.get(latest) as Layer,
  };
}

/** Helper layers that only rearrange data for another layer. */
const helperKinds = new Set(['Reshape', 'Permute', 'ZeroPadding2D']);

/** A layer that is a whole module takes the module's name. Other layers append their operator. */
function nameOf({ module, operation }: NodeScope, kind: string, names: SourceNames | undefined): string {
  const last = (helperKinds.has(kind) ? kind : operation).toLowerCase();
  const name = names?.node !== undefined && module !== '' ? module : `${module}.${last}`;
  return name.replaceAll(/[^\w.-]+/g, '_').replace(/^[\W_]+/, '') || last;
}

function weightOf({ data, weight }: Constant, name: string, shape: Shape): Tensor {
  if (data.length !== elementsOf(shape)) throw malformed(`${data.length} values for ${name}`, `the shape [${shape}]`);
  const values = data instanceof Float32Array ? data : Float32Array.from(data);
  requireFinite(values, weight ?? name);
  return { shape, data: values };
}
