// Types that describe a timm or transformers image architecture: its graph and the PyTorch name of each weight. A
// family defines both together, layer by layer, so import and export need no separate mapping tables.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { z } from 'zod';
import type { BuildOptions } from '../builtin/layer-builder.ts';
import type { OriginModule } from '../peft/peft-modules.ts';

export interface TorchFamily {
  /** Display name. */
  readonly title: string;
  /** The family's architectures by timm name. */
  readonly timm: Readonly<Record<string, TorchArchitecture>>;
  readonly transformers?: readonly TransformersClass[];
}

/** Builds the model for one image size. Throws ModelInvalid or JobInvalid if the size is unsupported. */
export type TorchArchitecture = (options: BuildOptions) => TorchGraph;

/** The transformers version of a family, whose sizes come from config.json. */
export interface TransformersClass {
  /** The `model_type` of config.json. */
  readonly type: string;
  /** Prefix of the transformers class names. */
  readonly className: string;
  /** Prefix of the backbone's tensors in classes with a head. */
  readonly prefix: string;
  /** Parses config.json. An unsupported setting that would change the model is rejected by name. */
  readonly config: z.ZodType<TorchArchitecture>;
  /** Returns candidate configs for a graph. The caller verifies each by rebuilding the graph from it. */
  configsOf(graph: Graph): readonly object[];
}

export interface TorchGraph {
  readonly graph: Graph;
  /** Name of the layer that the pretrained classifier reads or pools. */
  readonly cut: string;
  /** How each weight is stored in files, by its name in the graph. */
  readonly stored: ReadonlyMap<string, StoredWeight>;
  /** Extra tensors in a file that are ignored. */
  readonly unused?: RegExp;
  /** Maps a module name in the file to its name after the library has loaded it, if they differ. */
  readonly asLoaded?: (module: string) => string;
  /** Set if the weight shapes depend on the image size. */
  readonly isOfOneSize?: true;
}

export interface StoredWeight {
  /** The tensors that the weight is made of, most often one. */
  readonly tensors: readonly StoredTensor[];
  /** Builds the weight. Tensors with wrong shapes produce a weight with a wrong shape, which the caller reports. */
  read(...tensors: readonly Tensor[]): Tensor;
  /** Reverses read(). */
  write(weight: Tensor): readonly Tensor[];
}

/** A tensor in a file, or one of several equal slices along its first axis. */
export interface StoredTensor extends OriginModule {
  /** Rank in the file, if the tensor has extra leading axes of size 1. */
  readonly rank?: number;
}
