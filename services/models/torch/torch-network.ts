// What Thaw knows of a network for pictures that timm or transformers has: its graph, and where PyTorch keeps each of
// its weights. A family says both at once, layer by layer, so that reading and writing need no table of their own.

import type { Graph, Tensor } from '@thaw/common/model/graph.ts';
import type { z } from 'zod';
import type { BuildOptions } from '../builtin/network.ts';
import type { OriginModule } from '../peft/peft-modules.ts';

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
  /** What a module is called once the library has loaded it, where files call it otherwise. */
  readonly asLoaded?: (module: string) => string;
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
