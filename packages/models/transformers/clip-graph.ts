// Builds the graph of a video transformer. A clip is split into tubelets (patches that span several frames), which pass
// through transformer blocks. The output is a [time, height, width] grid of patch embeddings, which a head pools like
// any feature map, or the probabilities of the pretrained classes.

import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { type Add, addingTo } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { PatchGrid } from '@thaw/graph/layers/rope-3d.ts';
import { addBlocks } from './add-blocks.ts';
import type { ClipEncoding, ClipFacts, ClipSize } from './family.ts';

/** Name of the layer that a head is attached to. */
export const clipFeatures = 'patch_grid';
/** Epsilon of the LayerNorm between mean pooling and the classifier. The config does not include it. */
const meanEpsilon = 1e-5;

/** Returns the number of patches along time, height and width. Any remainder is ignored. */
export function clipPatchesOf({ patch, tubelet }: ClipFacts, { frames, height, width }: ClipSize): PatchGrid {
  return [Math.floor(frames / tubelet), Math.floor(height / patch), Math.floor(width / patch)];
}

export function clipGraph(facts: ClipFacts, size: ClipSize): Graph {
  const layers = new Map<string, Layer>();
  const add = addingTo(layers);
  const { width, labels, family } = facts;
  const input = add('clip', 'InputLayer', [], { batch_input_shape: [null, size.frames, size.height, size.width, 3] });
  const { tokens, grid } = (family.encode ?? encodeTubelets)(add, input, facts, clipPatchesOf(facts, size));
  const features = add(clipFeatures, 'Reshape', [tokens], { target_shape: [...grid, width] });
  const output = labels.length === 0 ? features : addClassifier(add, features, labels.length);
  return { version: graphVersion, layers: [...layers.values()], input, output };
}

function encodeTubelets(add: Add, clip: string, facts: ClipFacts, grid: PatchGrid): ClipEncoding {
  const { width, patch, tubelet, epsilon } = facts;
  const positions = grid[0] * grid[1] * grid[2];
  const window = [tubelet, patch, patch];
  const patches = add('patches', 'Conv3D', [clip], { filters: width, kernel_size: window, strides: window });
  const tokens = add('patches_row', 'Reshape', [patches], { target_shape: [positions, width] });
  const style = { norms: 'before', activation: 'gelu' } as const;
  const encoded = facts.hasAbsolutePositions
    ? addBlocks(add, add('places', 'Positions', [tokens], { input_dim: positions }), facts, style)
    : addBlocks(add, tokens, facts, { ...style, grid });
  return { tokens: facts.isNormed ? add('norm', 'LayerNormalization', [encoded], { epsilon }) : encoded, grid };
}

function addClassifier(add: Add, features: string, units: number): string {
  const mean = add('mean', 'GlobalAveragePooling3D', [features]);
  const normed = add('mean_norm', 'LayerNormalization', [mean], { epsilon: meanEpsilon });
  return add('predictions', 'Dense', [normed], { units, activation: 'softmax' });
}
