// Counts the floats that a model's layers produce for one sample, for the estimates of memory and time. Pure.

import type { Graph } from '@thaw/graph/graph.ts';
import { attentionScores, scoresMax } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { outputLayer } from '@thaw/graph/model-output.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import type { PreparedJob } from './prepared-job.ts';

/** Paths of the layers whose outputs have one value per token of the vocabulary, in a language model. */
export function logitLayers(graph: Graph): ReadonlySet<string> {
  return new Set([graph.output, ...(outputLayer(graph)?.inputs ?? [])]);
}

/** The graph with logits only at the positions that have a loss. Vocabulary logits are the largest activation. */
export function withLossPositions({ graph, lossPositionsMax }: Pick<PreparedJob, 'graph' | 'lossPositionsMax'>): Graph {
  if (lossPositionsMax === undefined) return graph;
  const logits = logitLayers(graph);
  const layers = graph.layers.map((layer) =>
    logits.has(layer.path) ? { ...layer, outputShape: [lossPositionsMax, ...layer.outputShape.slice(1)] } : layer,
  );
  return { ...graph, layers };
}

/**
 * Most floats of one sample that are in memory at once while the layers run in inference; each output is freed after
 * its last reader. `shareOf` gives the part of a layer's floats that exists at once, if it runs in chunks.
 */
export function largestLive({ layers }: Graph, paths: readonly string[], shareOf = (_layer: Layer) => 1): number {
  const wanted = new Set(paths);
  const lastReader = new Map<string, number>();
  for (const [index, { inputs }] of layers.entries()) for (const input of inputs) lastReader.set(input, index);
  const floats = new Map(layers.map((layer) => [layer.path, floatsOf(layer)]));
  const live = new Map<string, number>();
  let largest = 0;
  for (const [index, layer] of layers.entries()) {
    if (!wanted.has(layer.path)) continue;
    const before = [...live.values()].reduce((sum, count) => sum + count, 0);
    const share = shareOf(layer);
    const outputFloats = (layer.kind === 'Attention' ? 1 : share) * floatsOf(layer);
    largest = Math.max(largest, before + Math.max(outputFloats, share * temporaryFloats(layer, floats, scoresMax)));
    live.set(layer.path, outputFloats);
    for (const input of layer.inputs) if (lastReader.get(input) === index) live.delete(input);
  }
  return largest;
}

/**
 * A layer's temporary floats. Attention holds a score and a probability per head and pair of positions. `scoresPerChunk`:
 * the chunk size for a clip's scores in inference.
 */
function temporaryFloats(
  layer: Layer,
  floats: ReadonlyMap<string, number>,
  scoresPerChunk = Number.POSITIVE_INFINITY,
): number {
  if (layer.kind !== 'Attention') return conv3dTemporaryFloats(layer, floats);
  const scores = attentionScores(layer);
  return 2 * (layer.config.grid === undefined ? scores : Math.min(scores, scoresPerChunk));
}

/**
 * Temporary floats of a 3D convolution, computed frame by frame: one input copy per temporal kernel offset, one padded
 * copy, and their sum.
 */
function conv3dTemporaryFloats({ kind, config, inputs }: Layer, floats: ReadonlyMap<string, number>): number {
  const [window] = Array.isArray(config.kernel_size) ? (config.kernel_size as readonly number[]) : [1];
  if (kind !== 'Conv3D' || window === undefined || window === 1) return 0;
  return (window + 2) * inputs.reduce((sum, input) => sum + (floats.get(input) ?? 0), 0);
}

/** Floats saved for the backward pass: each layer's output and temporaries. */
export function outputsOf({ layers }: Graph, paths: readonly string[]): number {
  const wanted = new Set(paths);
  const floats = new Map(layers.map((layer) => [layer.path, floatsOf(layer)]));
  return layers
    .filter(({ path }) => wanted.has(path))
    .reduce((sum, layer) => sum + floatsOf(layer) + temporaryFloats(layer, floats), 0);
}
