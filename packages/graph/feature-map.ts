// Finds the backbone's last feature map with enough spatial resolution for a dense prediction head.

import type { Graph } from './graph.ts';
import { inputShapeOf } from './grid.ts';
import { addingTo } from './infer.ts';
import { backboneName } from './keras-name.ts';
import type { Layer } from './layers/layer.ts';
import { cutPointsOf } from './stages/blocks.ts';

export interface FeatureMapCut {
  readonly graph: Graph;
  /** Name of the layer that a head can be put on, whose output is [height, width, channels]. */
  readonly cut: string;
  /** Whether the features are transformer tokens, which already have a global receptive field. */
  readonly isOfTokens: boolean;
}

export interface FeatureMapOptions {
  /** Maximum output stride, in input pixels per grid cell. */
  readonly stride: number;
  /** Name of the last layer before the model's original head. Later layers are ignored. */
  readonly until: string;
}

/** Returns the feature map, or null if the model has none. */
export function findFeatureMap(graph: Graph, { stride, until }: FeatureMapOptions): FeatureMapCut | null {
  const tokens = tokenGrid(graph) ?? lastHiddenStates(graph);
  if (tokens) return tokens;
  const [height = 0, width = 0] = inputShapeOf(graph);
  const layers = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const end = graph.layers.findIndex(({ path }) => backboneName(path) === until);
  const last = cutPointsOf({ ...graph, layers: graph.layers.slice(0, end + 1) }).findLast((path) => {
    const { kind = '', outputShape: shape = [] } = layers.get(path) ?? {};
    const [rows = 0, columns = 0] = shape;
    // A zero-padded map has border cells that do not correspond to the image.
    return (
      !kind.startsWith('ZeroPadding') &&
      shape.length === 3 &&
      rows >= Math.floor(height / stride) &&
      columns >= Math.floor(width / stride)
    );
  });
  return last === undefined ? null : { graph, cut: backboneName(last), isOfTokens: false };
}

/** For a vision transformer: drops the leading class tokens and reshapes the patch tokens into a 2D feature map. */
function tokenGrid(graph: Graph): FeatureMapCut | null {
  const patches = graph.layers.find(({ path }) => backboneName(path) === 'patches');
  const [rows = 0, columns = 0, width = 0] = patches?.outputShape ?? [];
  const last = graph.layers.findLast(
    ({ kind, outputShape: [positions = 0, ...vector] }) =>
      kind === 'LayerNormalization' && positions >= rows * columns && vector.join() === String(width),
  );
  if (!last) return null;
  const positions = last.outputShape[0] as number;
  const layers = new Map<string, Layer>(graph.layers.map((layer) => [layer.path, layer]));
  const add = addingTo(layers);
  const column = add('grid_column', 'Reshape', [last.path], { target_shape: [positions, 1, width] });
  const patchTokens = add('grid_patches', 'Cropping2D', [column], { cropping: [[positions - rows * columns, 0], [0, 0]] }); // biome-ignore format: two pairs
  const grid = add('patch_grid', 'Reshape', [patchTokens], { target_shape: [rows, columns, width] });
  return { graph: { ...graph, layers: [...layers.values()] }, cut: backboneName(grid), isOfTokens: true };
}

/** For a text model: returns the last per-token hidden states, before pooling or the LM head. */
function lastHiddenStates(graph: Graph): FeatureMapCut | null {
  const last = graph.layers.findLast(({ kind }) => kind === 'LayerNormalization');
  if (inputShapeOf(graph).length !== 1 || !last) return null;
  return { graph, cut: backboneName(last.path), isOfTokens: true };
}
