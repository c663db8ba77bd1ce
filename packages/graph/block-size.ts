// Chooses the block size: the fixed batch size for all inference in a job (frozen prefix and evaluation), with the last
// batch padded. Features would differ bitwise at another size, so it is derived from the model, not configurable.

import type { Graph } from './graph.ts';
import { floatsOf } from './stages/partition.ts';

/** Samples per block for models without a sequence dimension, such as image models. */
export const blockSize = 32;

/** Path of the input layer that clipGraph() gives to video models. */
const clipInput = 'backbone/clip';

/** Fewest texts in a block. */
const textsMin = 8;
/** Minimum clips per block. The determinism check needs two to detect whether one affects the other. */
const clipsMin = 2;
/** Fewest tokens in a block of texts, unless the texts are very short. */
const tokensMin = 1024;
/**
 * Floats in a CPU's widest SIMD register. If a block's token count is a multiple of this, a text's output is bitwise
 * identical at every position in the block.
 */
const vectorFloats = 16;

/**
 * Samples per block for any model. Text models have an output per token, so with a full block small jobs would mostly
 * compute padding, and vocabulary logits would take gigabytes. So would attention over a clip's thousands of patches.
 */
export function blockSizeOf({ layers, blockSize: own }: Pick<Graph, 'layers' | 'blockSize'>): number {
  if (own !== undefined) return own;
  const patches = patchesOf(layers);
  const tokens = patches || (layers.find(({ kind }) => kind === 'Embedding')?.outputShape[0] ?? 0);
  for (let samples = patches ? clipsMin : textsMin; samples < blockSize; samples *= 2) {
    if (samples * tokens >= tokensMin && (samples * tokens) % vectorFloats === 0) return samples;
  }
  return blockSize;
}

/**
 * An H200 computes a layer with this many output values for longer than the host needs to launch its kernels (ADR 63).
 * These are 9,000 tokens of V-JEPA 2.
 */
const gpuCallFloats = 9e6;
/** Limits of a GPU's block: its samples, and the floats of its largest tensor. */
const gpuBlockMax = { samples: 128, floats: 2 ** 27 };

/** The number of samples that give a GPU enough work in one call of the backbone. */
export function gpuCallSamples(graph: Pick<Graph, 'layers'>): number {
  const floats = backboneFloats(graph);
  return Math.ceil(gpuCallFloats / (floats[floats.length >> 1] ?? gpuCallFloats));
}

/** Returns the graph with the block size for a GPU, which is a power of two. */
export function withGpuBlocks(graph: Graph): Graph {
  const [wanted, largest = 0] = [Math.min(gpuCallSamples(graph), gpuBlockMax.samples), backboneFloats(graph).at(-1)];
  let samples = blockSizeOf(graph);
  while (samples < wanted && 2 * samples * largest <= gpuBlockMax.floats) samples *= 2;
  return samples === blockSizeOf(graph) ? graph : { ...graph, blockSize: samples };
}

export function withDefaultBlocks({ blockSize: _, ...graph }: Graph): Graph {
  return graph;
}

/** The floats of each layer's output for one sample, in ascending order. Adapters do not change the result. */
function backboneFloats({ layers }: Pick<Graph, 'layers'>): number[] {
  const own = layers.filter(({ path }) => path.startsWith('backbone/') && !/_adapte(d|r_\w+)$/.test(path));
  return own.map(floatsOf).sort((a, b) => a - b);
}

/**
 * Upper limit for the default micro-batch size; undefined if only the task determines it. More clips than one block
 * would take gigabytes.
 */
export function microBatchMaxOf(graph: Pick<Graph, 'layers'>): number | undefined {
  return patchesOf(graph.layers) > 0 ? blockSizeOf(graph) : undefined;
}

/**
 * Number of patches in a video transformer's attention; 0 for other models, including image models applied to clips.
 */
export function patchesOf(layers: Graph['layers']): number {
  const isVideoModel = layers.some(({ path }) => path === clipInput);
  const lengths = layers.map(({ kind, outputShape: [length = 0] }) => (kind === 'Attention' ? length : 0));
  return isVideoModel ? Math.max(...lengths) : 0;
}
