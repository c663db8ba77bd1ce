// Builds the graph of a vision transformer. An image is split into patches, which are treated as tokens. The class
// token's position starts as zeros, because the token is folded into the position embeddings.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { type Add, addingTo } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { addBlocks, addPredictions } from './add-blocks.ts';
import type { ImageFacts } from './family.ts';

/**
 * Returns the number of patches along height and width, ignoring any remainder. Throws JobInvalid if the image is
 * smaller than one patch.
 */
export function requirePatches(patch: number, { height, width }: SampleSize): readonly [number, number] {
  if (Math.min(height, width) >= patch) return [Math.floor(height / patch), Math.floor(width / patch)];
  throw new ThawError(
    'JobInvalid',
    `spec.model.input.size: found less than one patch; expected ${patch} pixels or more`,
  );
}

interface Patches {
  /** Height and width of a patch, in pixels. */
  readonly patch: number;
  /** Hidden size. */
  readonly width: number;
  readonly grid: readonly [rows: number, columns: number];
  /** Number of prefix positions (class and register tokens) before the patches. */
  readonly tokens: number;
}

/** Adds the patch embedding and the position embeddings. */
export function addPatches(add: Add, image: string, { patch, width, grid: [rows, columns], tokens }: Patches): string {
  const positions = rows * columns + tokens;
  let x = add('patches', 'Conv2D', [image], { filters: width, kernel_size: [patch, patch], strides: [patch, patch] });
  if (tokens > 0) {
    x = add('patches_column', 'Reshape', [x], { target_shape: [rows * columns, 1, width] });
    x = add('class_place', 'ZeroPadding2D', [x], { padding: [[tokens, 0], [0, 0]] }); // biome-ignore format: two pairs
  }
  x = add('patches_places', 'Reshape', [x], { target_shape: [positions, width] });
  return add('places', 'Positions', [x], { input_dim: positions });
}

/** Builds the graph. Its output is a feature vector, or the probabilities of the pretrained classes. */
export function imageGraph(facts: ImageFacts, size: SampleSize): Graph {
  const layers = new Map<string, Layer>();
  const add = addingTo(layers);
  const { width, patch, epsilon, labels } = facts;
  const grid = requirePatches(patch, size);
  const positions = grid[0] * grid[1] + 1;
  const input = add('picture', 'InputLayer', [], { batch_input_shape: [null, size.height, size.width, 3] });
  const embedded = addPatches(add, input, { patch, width, grid, tokens: 1 });
  const encoded = addBlocks(add, embedded, facts, { norms: 'before', activation: 'gelu' });
  const normed = add('norm', 'LayerNormalization', [encoded], { epsilon });
  const features = facts.family.features(add, normed, [positions, width]);
  const output = addPredictions(add, features, labels);
  return { version: graphVersion, layers: [...layers.values()], input, output };
}
