// Shortens a model for the compilation check by skipping repeated blocks, which run the same compiled programs as their
// predecessors. Depth amplifies rounding: with all 24 blocks, even TF32 changes V-JEPA 2's gradient by half, so a wrong
// kernel could not be distinguished from a correct one. Pure.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { compiledBlocksOf } from '@thaw/graph/stages/blocks.ts';

/** The first trainable block has a backward pass of its own, because its input needs no gradient. */
const repeatsMax = 2;

/** Blocks count as repeated only if `roleOf` returns equal JSON for their layers, such as whether they are trained. */
export function withoutRepeatedBlocks(graph: Graph, roleOf: (layer: Layer) => unknown): Graph {
  const ends = compiledBlocksOf(graph);
  const shapes = new Map(graph.layers.map(({ path, outputShape }) => [path, outputShape.join()]));
  const counts = new Map<string, number>();
  /** The input of each skipped block, by the path of its output. */
  const bypasses = new Map<string, string>();
  let previous = graph.input;
  for (const end of new Set(ends.values())) {
    const block = graph.layers.filter(({ path }) => ends.get(path) === end);
    const paths = block.map(({ path }) => path);
    const signature = JSON.stringify(block.map((layer) => [structureOf(layer, paths), roleOf(layer)]));
    const count = (counts.get(signature) ?? 0) + 1;
    counts.set(signature, count);
    const isSkippable = shapes.get(previous) === shapes.get(end) && end !== graph.output && hasOneOutput(graph, paths);
    if (count > repeatsMax && isSkippable) bypasses.set(end, bypasses.get(previous) ?? previous);
    previous = end;
  }
  const isKept = (path: string): boolean => !bypasses.has(ends.get(path) ?? '');
  const layers = graph.layers
    .filter(({ path }) => isKept(path))
    .map((layer) => ({ ...layer, inputs: layer.inputs.map((input) => bypasses.get(input) ?? input) }));
  return { ...graph, layers, ...(graph.adapters && { adapters: graph.adapters.filter(({ layer }) => isKept(layer)) }) };
}

function structureOf(
  { kind, config, inputs, weights, outputShape, dropout }: Layer,
  block: readonly string[],
): unknown {
  const { name: _name, block: _block, ...settings } = config;
  return [
    kind,
    settings,
    inputs.map((input) => block.indexOf(input)),
    weights.map(({ shape }) => shape),
    outputShape,
    dropout,
  ];
}

/** False if a feature pyramid reads a layer inside the block. */
function hasOneOutput({ layers }: Graph, block: readonly string[]): boolean {
  const inner = new Set(block.slice(0, -1));
  return layers.every(({ path, inputs }) => block.includes(path) || !inputs.some((input) => inner.has(input)));
}
