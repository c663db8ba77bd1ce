// Builds a model layer by layer and records the PyTorch name and layout of each weight.

import { type BuildOptions, type LayerBuilder, type LayerSettings, layerBuilder } from '../builtin/layer-builder.ts';
import { lastName } from '../keras/stored-layer.ts';
import type { OriginModule } from '../peft/peft-modules.ts';
import type { StoredWeight, TorchGraph } from './torch-architecture.ts';
import { plainWeight } from './torch-weights.ts';

export type ModuleSettings = LayerSettings & {
  /** The PyTorch module that holds the layer's weights under the standard parameter names. */
  readonly module?: string | OriginModule;
  /** Weights that are stored in a nonstandard way, keyed by the last part of the weight name. */
  readonly stored?: Readonly<Record<string, StoredWeight>>;
};

export interface TorchBuilder extends Pick<LayerBuilder, 'input' | 'shapeOf'> {
  /** Adds a layer and returns its path. */
  add(kind: string, inputs: string | readonly string[], settings: ModuleSettings): string;
  /** Length of the last axis of a layer's output. */
  channelsOf(path: string): number;
  /** Adds the classifier `module`, pooling a feature map first. Without a module or classes, ends at `features`. */
  end(features: string, module: string | null): TorchGraph;
}

export function torchBuilder(options: BuildOptions): TorchBuilder {
  const net = layerBuilder(options);
  const stored = new Map<string, StoredWeight>();
  const add: TorchBuilder['add'] = (kind, inputs, { module = '', stored: overrides, ...settings }) => {
    const path = net.add(kind, inputs, settings);
    for (const { name } of net.layerAt(path).weights) {
      stored.set(
        name,
        overrides?.[lastName(name)] ?? plainWeight(name, typeof module === 'string' ? { name: module } : module),
      );
    }
    return path;
  };
  const classified = (features: string, module: string): string => {
    const isMap = net.shapeOf(features).length > 1;
    const pooled = isMap ? add('GlobalAveragePooling2D', features, { name: 'avg_pool' }) : features;
    return add('Dense', pooled, { units: options.classes, activation: 'softmax', name: 'predictions', module });
  };
  return {
    input: net.input,
    shapeOf: net.shapeOf,
    add,
    channelsOf: (path) => net.shapeOf(path).at(-1) as number,
    end: (features, module) => ({
      graph: net.graph(options.classes === undefined || module === null ? features : classified(features, module)),
      cut: lastName(features),
      stored,
    }),
  };
}
