// Shape inference: adds a layer to a graph under construction, with its output shape and weight specs.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Layer } from './layers/layer.ts';
import { kindOf } from './layers/layers.ts';

export type NewLayer = Pick<Layer, 'path' | 'kind' | 'config' | 'inputs'>;

/** Adds a layer. `layers` has to contain all of its inputs. Throws ModelInvalid or HeadMismatch, naming the layer. */
export function addLayer(layers: Map<string, Layer>, layer: NewLayer): Layer {
  const shapes = layer.inputs.map((path) => {
    const input = layers.get(path);
    if (!input) throw new ThawError('ModelInvalid', `${layer.path}: its input ${path} does not exist`);
    return input.outputShape;
  });
  const kind = kindOf(layer);
  const added: Layer = {
    ...layer,
    outputShape: kind.outputShape(layer, shapes),
    weights: (kind.weights?.(layer, shapes) ?? []).map(({ name, shape, role }) => ({
      name: `${layer.path}/${name}`,
      shape,
      role,
    })),
  };
  layers.set(layer.path, added);
  return added;
}

/** Adds a layer to the backbone and returns its path. */
export type Add = (name: string, kind: string, inputs: readonly string[], config?: object) => string;

export function addingTo(layers: Map<string, Layer>, prefix = 'backbone/'): Add {
  return (name, kind, inputs, config = {}) =>
    addLayer(layers, { path: prefix + name, kind, config: { ...config }, inputs }).path;
}
