// What Thaw knows of a network for pictures that timm or transformers has: its graph, and where PyTorch keeps each of
// its weights. A family says both at once, layer by layer, so that reading and writing need no table of their own.

import type { Graph, Layer, Tensor } from '@thaw/common/model/graph.ts';
import type { z } from 'zod';
import { type BuildOptions, type LayerSettings, type Network, network } from '../builtin/network.ts';
import { lastName } from '../keras/stored-layer.ts';
import type { OriginModule } from '../peft/peft-modules.ts';
import { plainWeight } from './torch-weights.ts';

export interface TorchFamily {
  /** The name that people know. */
  readonly title: string;
  /** The family's networks by the names of timm's architectures. */
  readonly timm: Readonly<Record<string, TorchNetwork>>;
  readonly transformers?: readonly TransformersClass[];
}

/** Builds a network for pictures of one size. Throws ModelInvalid or JobInvalid where it cannot have that size. */
export type TorchNetwork = (options: BuildOptions) => TorchGraph;

/** A family as transformers has it, whose config.json says the sizes. */
export interface TransformersClass {
  /** The `model_type` of config.json. */
  readonly type: string;
  /** How the names of its classes begin. */
  readonly className: string;
  /** Prefix of the network's tensors in classes that have a head of their own. */
  readonly prefix: string;
  /** Reads config.json. A setting that would make another network of it is refused by its name. */
  readonly config: z.ZodType<TorchNetwork>;
  /** The settings with which the graph could have been built. Whether it was is found out by building it again. */
  configsOf(graph: Graph): readonly object[];
}

export interface TorchGraph {
  readonly graph: Graph;
  /** Name of the layer that the network's own classifier reads, or pools. */
  readonly cut: string;
  /** Where each weight is kept, by its name in the graph. */
  readonly stored: ReadonlyMap<string, StoredWeight>;
  /** Tensors that a file may have beside the network's. */
  readonly unused?: RegExp;
  /** Set where the shapes of weights depend on the size of the pictures. */
  readonly isOfOneSize?: true;
}

export interface StoredWeight {
  /** The tensors that the weight is made of, most often one. */
  readonly tensors: readonly StoredTensor[];
  /** Makes the weight. Tensors of other shapes than expected give one of another shape. */
  read(...tensors: readonly Tensor[]): Tensor;
  /** Reverses read(). */
  write(weight: Tensor): readonly Tensor[];
}

/** A tensor of a file, or one of equal parts of its first axis. */
export interface StoredTensor extends OriginModule {
  /** How many axes it has in files, where it begins with axes of the length 1 that the weight has not. */
  readonly rank?: number;
}

export type ModuleSettings = LayerSettings & {
  /** PyTorch's module that has the layer's weights, under their usual names. */
  readonly module?: string | OriginModule;
  /** Weights that are kept in another way, by the last parts of their names. */
  readonly stored?: Readonly<Record<string, StoredWeight>>;
};

export interface TorchBuilder extends Pick<Network, 'input' | 'shapeOf'> {
  /** Adds a layer and returns its path. */
  add(kind: string, inputs: string | readonly string[], settings: ModuleSettings): string;
  /** Length of the last axis of a layer's output. */
  channelsOf(path: string): number;
  /** Ends the network in its classifier `module`, which pools a map first; without one, or classes, in `features`. */
  end(features: string, module: string | null): TorchGraph;
}

export function torchBuilder(options: BuildOptions): TorchBuilder {
  const net = network(options);
  const stored = new Map<string, StoredWeight>();
  const add: TorchBuilder['add'] = (kind, inputs, { module = '', stored: own, ...settings }) => {
    const path = net.add(kind, inputs, settings);
    for (const { name } of net.layerAt(path).weights) {
      stored.set(
        name,
        own?.[lastName(name)] ?? plainWeight(name, typeof module === 'string' ? { name: module } : module),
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

/**
 * Replaces a part of timm's names. A list stands for a tensor that timm has in one piece and the other library in so
 * many. `rank`: as in StoredTensor.
 */
export type Renaming = readonly [
  pattern: RegExp,
  replacement: string | readonly string[] | ((match: string, ...groups: string[]) => string),
  rank?: number,
];

/** The network under another library's names. All renamings are applied, one after the other. */
export function renamed(built: TorchGraph, renamings: readonly Renaming[]): TorchGraph {
  const rename = (tensor: StoredTensor, [pattern, replacement, rank]: Renaming): StoredTensor => {
    const { name, part } = tensor;
    if (!pattern.test(name)) return tensor;
    if (typeof replacement === 'function') return { ...tensor, name: name.replace(pattern, replacement) };
    if (typeof replacement !== 'string')
      return { name: name.replace(pattern, replacement[part?.index ?? 0] as string) };
    return { ...tensor, name: name.replace(pattern, replacement), ...(rank !== undefined && { rank }) };
  };
  const stored = [...built.stored].map(([name, weight]): [string, StoredWeight] => [
    name,
    { ...weight, tensors: weight.tensors.map((tensor) => renamings.reduce(rename, tensor)) },
  ]);
  return { ...built, stored: new Map(stored) };
}

/** The layers of a kind, stage by stage: a stage lasts while the number of channels stays. */
export function stagesOf({ layers }: Graph, kind: string): { readonly channels: number; readonly layers: Layer[] }[] {
  const stages: { channels: number; layers: Layer[] }[] = [];
  for (const layer of layers.filter((one) => one.kind === kind)) {
    const channels = layer.outputShape.at(-1) as number;
    if (stages.at(-1)?.channels !== channels) stages.push({ channels, layers: [] });
    stages.at(-1)?.layers.push(layer);
  }
  return stages;
}
