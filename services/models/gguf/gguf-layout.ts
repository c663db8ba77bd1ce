// How llama.cpp knows a network, which the file of its family says, and the tensors that follow from that.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Graph, Tensor, WeightSpec, Weights } from '@thaw/common/model/graph.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { GgufSettings, GgufTensor } from './gguf-file.ts';

export interface GgufLayout {
  /** The name of llama.cpp's code for such networks. */
  readonly architecture: string;
  /** Settings that only some architectures have, without the architecture's name before them. */
  readonly settings: GgufSettings;
  /** Names of tensors by the last part of a layer's path. Layers of one name become one tensor, row after row. */
  readonly names: Readonly<Record<string, string>>;
  /** Tensors that are no weights of the graph. */
  readonly constants?: Readonly<Record<string, Tensor>>;
  /** Returns other numbers for a tensor, [out, in] or [out], where llama.cpp wants them. `layer`: as in `names`. */
  convert?(layer: string, tensor: Tensor): Tensor;
}

interface Part extends WeightSpec {
  readonly layer: string;
}

/** The tensors of the file. A table of tokens that also tells the next one is written once: llama.cpp ties it again. */
export function ggufTensors(graph: Graph, weights: Weights, layout: GgufLayout): GgufTensor[] {
  const joined = new Map<string, Part[]>();
  for (const spec of graph.layers.flatMap((layer) => layer.weights)) {
    const [, block, layer = '', own] = /^backbone\/(?:block_(\d+)_)?(\w+)\/(\w+)$/.exec(spec.name) ?? [];
    invariant(layout.names[layer] !== undefined, `${spec.name} has a name in GGUF`);
    const last = own === 'bias' || own === 'beta' ? 'bias' : 'weight';
    const name = `${block === undefined ? '' : `blk.${block}.`}${layout.names[layer]}.${last}`;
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

/** The only place where this format reads the values of a weight. */
function valuesOf(part: Part, weights: Weights, { convert }: GgufLayout): Float32Array {
  const held = weights.get(part.name);
  invariant(held !== undefined, `${part.name} has a value`);
  const tensor = isKernel(part) ? transposed(held) : held;
  return (convert?.(part.layer, tensor) ?? tensor).data;
}

function isKernel({ name }: WeightSpec): boolean {
  return name.endsWith('/kernel');
}
