// Networks of transformers for clips as graphs: a clip is cut into patches that reach over some frames, and blocks of
// attention read them. They end in a vector for each patch, laid out as the clip is, so that a head pools over time,
// height and width as over any feature map; or in the probabilities of the network's own classes.

import type { PatchGrid } from '@thaw/common/layers/rope-3d.ts';
import { type Graph, graphVersion, type Layer } from '@thaw/common/model/graph.ts';
import { type Add, addBlocks, addingTo } from './add-blocks.ts';
import type { ClipFacts } from './family.ts';

export interface ClipSize {
  readonly frames: number;
  readonly height: number;
  readonly width: number;
}

/** Name of the layer that a head is put on. */
export const clipFeatures = 'patch_grid';
/** What normalises the mean of all patches before the classes. The config does not say it. */
const meanEpsilon = 1e-5;

/** How many patches there are along time, height and width. What is left over at the end is not seen. */
export function clipPatchesOf({ patch, tubelet }: ClipFacts, { frames, height, width }: ClipSize): PatchGrid {
  return [Math.floor(frames / tubelet), Math.floor(height / patch), Math.floor(width / patch)];
}

export function clipGraph(facts: ClipFacts, size: ClipSize): Graph {
  const layers = new Map<string, Layer>();
  const add = addingTo(layers);
  const { width, patch, tubelet, epsilon, labels } = facts;
  const grid = clipPatchesOf(facts, size);
  const places = grid[0] * grid[1] * grid[2];
  const input = add('clip', 'InputLayer', [], { batch_input_shape: [null, size.frames, size.height, size.width, 3] });
  const window = [tubelet, patch, patch];
  const patches = add('patches', 'Conv3D', [input], { filters: width, kernel_size: window, strides: window });
  const tokens = add('patches_row', 'Reshape', [patches], { target_shape: [places, width] });
  const style = { norms: 'before', activation: 'gelu' } as const;
  const seen = facts.hasPlaces
    ? addBlocks(add, add('places', 'Positions', [tokens], { input_dim: places }), facts, style)
    : addBlocks(add, tokens, facts, { ...style, grid });
  const normed = facts.isNormed ? add('norm', 'LayerNormalization', [seen], { epsilon }) : seen;
  const features = add(clipFeatures, 'Reshape', [normed], { target_shape: [...grid, width] });
  const output = labels.length === 0 ? features : classesOf(add, features, labels.length);
  return { version: graphVersion, layers: [...layers.values()], input, output };
}

function classesOf(add: Add, features: string, units: number): string {
  const mean = add('mean', 'GlobalAveragePooling3D', [features]);
  const normed = add('mean_norm', 'LayerNormalization', [mean], { epsilon: meanEpsilon });
  return add('predictions', 'Dense', [normed], { units, activation: 'softmax' });
}
