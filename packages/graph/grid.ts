// Describes the spatial layout of a flattened sample or of concatenated boundary tensors. CutMix needs it to cut out
// boxes.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from './graph.ts';
import type { Layer } from './layers/layer.ts';

/** The location of a [height, width, channels] tensor in a flat array. */
export interface Grid {
  readonly offset: number;
  readonly height: number;
  readonly width: number;
  readonly channels: number;
}

/** Returns the model's input shape for one sample. */
export function inputShapeOf(graph: Graph): Layer['outputShape'] {
  return shapeOf(graph, graph.input);
}

/** Returns the model's output shape for one sample. */
export function outputShapeOf(graph: Graph): Layer['outputShape'] {
  return shapeOf(graph, graph.output);
}

/** Returns a sample's grids: one for an image, or one per frame of a clip so that a box is cut from every frame. */
export function inputGrids(graph: Graph): readonly Grid[] {
  return gridsIn(inputShapeOf(graph), 0);
}

/** Returns the grids of a cache boundary, or none unless all of its tensors have the same height and width. */
export function boundaryGrids(graph: Graph, boundary: readonly string[]): readonly Grid[] {
  const grids: Grid[] = [];
  let offset = 0;
  for (const path of boundary) {
    const shape = shapeOf(graph, path);
    const found = gridsIn(shape, offset);
    const [grid] = found;
    const first = grids[0] ?? grid;
    if (!grid || grid.height !== first?.height || grid.width !== first.width) return [];
    grids.push(...found);
    offset += elementsOf(shape);
  }
  return grids;
}

/** Returns one grid for a shape of [height, width, channels], or one per frame if a frame axis precedes them. */
function gridsIn(shape: readonly number[], offset: number): Grid[] {
  const [height = 0, width = 0, channels = 0] = shape.slice(-3);
  if (shape.length !== 3 && shape.length !== 4) return [];
  const frames = shape.length === 4 ? (shape[0] as number) : 1;
  return Array.from({ length: frames }, (_, frame) => {
    return { offset: offset + frame * height * width * channels, height, width, channels };
  });
}

function shapeOf({ layers }: Graph, layerPath: string): Layer['outputShape'] {
  return layers.find(({ path }) => path === layerPath)?.outputShape ?? [];
}
