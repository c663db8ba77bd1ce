// Models that process a long video in windows. The backbone reduces each window to one feature vector per time step,
// and the head sees the concatenated time steps of many windows.

import type { Graph } from './graph.ts';
import { addingTo } from './infer.ts';
import { windowsJoined } from './layers/join-windows.ts';
import type { Layer } from './layers/layer.ts';

/** Name of the layer that concatenates the windows. The head attaches to it. */
export const timeLine = 'time_line';

/** Returns the number of windows per sample, or 1 for a model without windows. */
export function windowsOfSample({ layers }: Pick<Graph, 'layers'>): number {
  const joining = layers.find(({ kind }) => kind === 'JoinWindows');
  return joining ? windowsJoined(joining) : 1;
}

/** Appends spatial average pooling, which keeps the cache small, and concatenates `windows` windows along time. */
export function withTimeLine(backbone: Graph, windows: number): Graph {
  const layers = new Map<string, Layer>(backbone.layers.map((layer) => [layer.path, layer]));
  const add = addingTo(layers);
  const [, height = 1, width = 1, channels] = layers.get(backbone.output)?.outputShape ?? [];
  const whole = [1, height, width];
  const isSpatial = channels !== undefined;
  const means = isSpatial
    ? add('moments', 'AveragePooling3D', [backbone.output], { pool_size: whole, strides: whole })
    : backbone.output;
  const output = add(timeLine, 'JoinWindows', [means], { windows });
  return { ...backbone, layers: [...layers.values()], output };
}
