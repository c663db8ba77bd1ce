// Builds a graph the way keras.applications builds a model: one call per layer, in the same order. Unnamed layers get
// the names that a fresh Keras session would assign.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { autoName } from '../keras/stored-layer.ts';

export interface BuildOptions {
  readonly height: number;
  readonly width: number;
  /** Number of classifier outputs. If absent, the model ends at its last feature map (`include_top=False`). */
  readonly classes?: number | undefined;
  /** Called after each layer is added. It may throw to abort the build. */
  readonly onLayer?: (layer: Layer) => void;
}

/** A layer's Keras config, with snake_case keys. Omit `name` for an automatic one: `conv2d`, `conv2d_1`, … */
export type LayerSettings = Readonly<Record<string, unknown>> & { readonly name?: string };

export interface LayerBuilder {
  /** Path of the input layer. */
  readonly input: string;
  /** Adds a layer and returns its path. */
  add(kind: string, inputs: string | readonly string[], settings?: LayerSettings): string;
  layerAt(path: string): Layer;
  /** Output shape of a layer for one sample: [height, width, channels] or [features]. */
  shapeOf(path: string): readonly number[];
  /** Returns the graph of the layers added so far, ending in `output`. */
  graph(output: string): Graph;
}

export function layerBuilder({ height, width, onLayer }: BuildOptions): LayerBuilder {
  const layers = new Map<string, Layer>();
  const counts = new Map<string, number>();
  const add: LayerBuilder['add'] = (kind, inputs, { name, ...config } = {}) => {
    const path = `backbone/${name ?? autoName(counts, kind)}`;
    invariant(!layers.has(path), `duplicate layer path ${path}`);
    const layer = addLayer(layers, { path, kind, config, inputs: [inputs].flat() });
    onLayer?.(layer);
    return path;
  };
  const input = add('InputLayer', [], { batch_input_shape: [null, height, width, 3] });
  return {
    input,
    add,
    layerAt: (path) => layers.get(path) as Layer,
    shapeOf: (path) => layers.get(path)?.outputShape ?? [],
    graph: (output) => ({ version: graphVersion, layers: [...layers.values()], input, output }),
  };
}

/** Zero padding before a `valid` stride-2 convolution, as in Keras' imagenet_utils.correct_pad. */
export function correctPad([height = 0, width = 0]: readonly number[], kernelSize: number): number[][] {
  const half = Math.floor(kernelSize / 2);
  return [height, width].map((size) => [half - (1 - (size % 2)), half]);
}

/** Symmetric zero padding as in PyTorch, independent of the image size. */
export function symmetricPad(_size: readonly number[], kernelSize: number): number[][] {
  const half = Math.floor(kernelSize / 2);
  return [0, 1].map(() => [half, half]);
}

/** Rounds a filter count to the nearest multiple of 8, but not below `roundLimit` times the count (make_divisible). */
export function roundedFilters(wanted: number, roundLimit = 0.9): number {
  const rounded = Math.max(8, Math.floor((wanted + 4) / 8) * 8);
  return rounded < roundLimit * wanted ? rounded + 8 : rounded;
}
