// Detects models that rescale raw pixel values themselves, and warns if the job rescales them too.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';

/** Layers that do not rescale pixel values. */
const passThroughKinds: ReadonlySet<string> = new Set(['ZeroPadding2D', 'Dropout']);

export function rescalesItself(graph: Graph): boolean {
  return firstRescaling(graph) !== undefined;
}

function firstRescaling({ layers, input }: Graph): Layer | undefined {
  const unscaledPaths = new Set([input]);
  for (const layer of layers) {
    if (!unscaledPaths.has(layer.inputs[0] ?? '')) continue;
    if (layer.kind === 'Rescaling') return layer;
    if (passThroughKinds.has(layer.kind)) unscaledPaths.add(layer.path);
  }
  return undefined;
}

/** Minimum input range, in levels, for a model that divides by 127 or 255. A smaller range leaves almost no signal. */
const levelsMin = 32;

/** Returns a warning if both the job and the model scale pixels down; otherwise null. */
export function rescaledTwice(
  graph: Graph,
  { scale, std }: { readonly scale: number; readonly std: readonly number[] },
): string | null {
  const layer = firstRescaling(graph);
  const factors = [layer?.config.scale ?? 1].flat().map(Number);
  const isDividing = factors.every((factor) => Math.abs(factor) <= 1 / levelsMin);
  const levels = (255 * scale) / Math.max(...std);
  if (!layer || !isDividing || levels >= levelsMin) return null;
  return (
    `spec.model.input rescales pixels, and so does the model's layer ${layer.path.replace(/^backbone\//, '')}: ` +
    'the input would be almost constant; expected {range: [0, 255]}'
  );
}
