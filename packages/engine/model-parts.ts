// Splits a language model into its embedding layers, each transformer block, and its output layers. Blocks that differ
// only in weight values share one small program, because compiling the whole model's graph takes as long as processing
// several hundred tokens.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { cutPointsOf } from '@thaw/graph/stages/blocks.ts';

export interface ModelPart {
  /** Path of the layer whose output is the part's input. */
  readonly input: string;
  readonly layers: readonly Layer[];
  /** Equal for parts with the same structure. */
  readonly signature: string;
}

/** Returns the parts in order. `formOf` returns the dtype and layout of a memory-mapped weight. */
export function modelParts(graph: Graph, formOf: (weight: string) => string | undefined): ModelPart[] {
  const cuts = new Set(cutPointsOf(graph));
  const segments: Layer[][] = [[]];
  for (const layer of graph.layers.filter(({ path }) => path !== graph.input)) {
    segments.at(-1)?.push(layer);
    if (cuts.has(layer.path) && layer.path !== graph.output) segments.push([]);
  }
  const attending = [...segments.keys()].filter((i) => segments[i]?.some(({ kind }) => kind === 'Attention'));
  // A block is an attention sublayer plus the feed-forward sublayer after it.
  const afterBlocks = Math.min((attending.at(-1) as number) + 2, segments.length - 1);
  const starts = [...new Set([0, ...attending, afterBlocks])];
  return starts.map((start, i) => {
    const layers = segments.slice(start, starts[i + 1]).flat();
    const input = segments[start - 1]?.at(-1)?.path ?? graph.input;
    const paths = [graph.input, input, ...layers.map(({ path }) => path)];
    const described = layers.map(({ kind, config, inputs, weights, outputShape }) => {
      const values = weights.map(({ name, shape }) => [shape, formOf(name)]);
      return [kind, config, inputs.map((path) => paths.indexOf(path)), values, outputShape];
    });
    return { input, layers, signature: JSON.stringify(described) };
  });
}
