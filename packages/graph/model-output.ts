// Describes a model's output: its size, grid, scale and keypoint skeleton.

import { skeletonSchema } from '@thaw/common/labels/skeleton.ts';
import type { Graph } from './graph.ts';
import type { Layer } from './layers/layer.ts';
import { type GridSize, type OutputSpec, unscaled } from './output-spec.ts';

export function outputLayer({ layers, output }: Pick<Graph, 'layers' | 'output'>): Layer | undefined {
  return layers.find(({ path }) => path === output);
}

/**
 * Describes an output of shape [outputs], [height, width, outputs] or [tokens, outputs]. Tokens form a grid of height
 * 1.
 */
export function modelOutput(graph: Pick<Graph, 'layers' | 'output'>): OutputSpec {
  const { kind, config = {}, outputShape = [] } = outputLayer(graph) ?? {};
  const { scale, offset = 0, decoding } = config;
  const hasDecoding = decoding === 'queries' || decoding === 'voting' || decoding === 'viterbi';
  const isScaled = kind === 'Rescaling' && typeof scale === 'number' && typeof offset === 'number';
  const skeleton = config.skeleton === undefined ? undefined : skeletonSchema.safeParse(config.skeleton).data;
  return {
    outputs: outputShape.at(-1) ?? 0,
    ...(outputShape.length > 1 && { grid: { ...gridOf(outputShape), ...(hasDecoding && { decoding }) } }),
    scale: isScaled ? { scale, offset } : unscaled,
    ...(skeleton && { skeleton }),
  };
}

function gridOf(shape: readonly number[]): GridSize {
  const [height = 1, width = 1] = [1, ...shape.slice(0, -1)].slice(-2);
  return { height, width };
}
