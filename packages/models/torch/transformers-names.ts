// Maps a family that is defined with timm's names to its transformers equivalent.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { StoredTensor, StoredWeight, TorchGraph } from './torch-architecture.ts';

/**
 * A rewrite rule for timm tensor names. A list of replacements splits a fused timm tensor into that many tensors. For
 * `rank`, see StoredTensor.
 */
export type Renaming = readonly [
  pattern: RegExp,
  replacement: string | readonly string[] | ((match: string, ...groups: string[]) => string),
  rank?: number,
];

/** Returns the model with another library's tensor names. All rules are applied in order. */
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

/** Groups the layers of one kind into stages: consecutive layers with the same channel count. */
export function stagesOf({ layers }: Graph, kind: string): { readonly channels: number; readonly layers: Layer[] }[] {
  const stages: { channels: number; layers: Layer[] }[] = [];
  for (const layer of layers.filter((one) => one.kind === kind)) {
    const channels = layer.outputShape.at(-1) as number;
    if (stages.at(-1)?.channels !== channels) stages.push({ channels, layers: [] });
    stages.at(-1)?.layers.push(layer);
  }
  return stages;
}
