// Maps a model to llama.cpp's architecture and tensor names. Each family's file provides its layout.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import type { GgufSettings, GgufTensor } from './gguf-file.ts';

export interface GgufLayout {
  /** Architecture name in llama.cpp. */
  readonly architecture: string;
  /** Architecture-specific metadata, with keys that omit the architecture prefix. */
  readonly settings: GgufSettings;
  /** Tensor names, keyed by the last part of the layer path. Layers that share a name are concatenated by rows. */
  readonly names: Readonly<Record<string, string>>;
  /** Extra tensors that are not weights of the graph. */
  readonly constants?: Readonly<Record<string, Tensor>>;
  /** Converts a tensor, [out, in] or [out], to llama.cpp's convention. `layer` is a key of `names`. */
  convert?(layer: string, tensor: Tensor): Tensor;
}

/** A weight that supplies some or all rows of a GGUF tensor. `layer` is a key of `GgufLayout.names`. */
interface Part extends WeightSpec {
  readonly layer: string;
}

/** Lists the file's tensors. An embedding tied to the LM head is written once, and llama.cpp ties it again. */
export function ggufTensors(graph: Graph, weights: Weights, layout: GgufLayout): GgufTensor[] {
  const joined = new Map<string, Part[]>();
  for (const spec of graph.layers.flatMap((layer) => layer.weights)) {
    const [, block, layer = '', weightName] = /^backbone\/(?:block_(\d+)_)?(\w+)\/(\w+)$/.exec(spec.name) ?? [];
    invariant(layout.names[layer] !== undefined, `${spec.name} has a name in GGUF`);
    const suffix = weightName === 'bias' || weightName === 'beta' ? 'bias' : 'weight';
    const name = `${block === undefined ? '' : `blk.${block}.`}${layout.names[layer]}.${suffix}`;
    joined.set(name, [...(joined.get(name) ?? []), { ...spec, layer }]);
  }
  const learned = [...joined].map(([name, parts]): GgufTensor => {
    const shapes = parts.map((part) => (isKernel(part) ? part.shape.toReversed() : part.shape));
    const rows = shapes.reduce((sum, [size = 0]) => sum + size, 0);
    return {
      name,
      shape: [rows, ...(shapes[0] ?? []).slice(1)],
      *values() {
        for (const part of parts) yield valuesOf(part, weights, layout);
      },
    };
  });
  const constants = Object.entries(layout.constants ?? {});
  return [...constants.map(([name, { shape, data }]) => ({ name, shape, values: () => [data] })), ...learned];
}

/** The only function of the GGUF export that reads weight values. */
function valuesOf(part: Part, weights: Weights, { convert }: GgufLayout): Float32Array {
  const stored = weights.get(part.name);
  invariant(stored !== undefined, `${part.name} has a value`);
  const tensor = isKernel(part) ? transposed(stored) : stored;
  return (convert?.(part.layer, tensor) ?? tensor).data;
}

function isKernel({ name }: WeightSpec): boolean {
  return name.endsWith('/kernel');
}
