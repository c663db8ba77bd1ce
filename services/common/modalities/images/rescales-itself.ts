// Tells whether a network takes bytes as they are, because it scales them itself before anything learns from them, and
// warns of a job that scales them once more.

import type { Graph, Layer } from '../../model/graph.ts';

/** Layers that leave the values of pixels as they are. */
const passing: ReadonlySet<string> = new Set(['ZeroPadding2D', 'Dropout']);

export function rescalesItself(graph: Graph): boolean {
  return firstRescaling(graph) !== undefined;
}

function firstRescaling({ layers, input }: Graph): Layer | undefined {
  const asGiven = new Set([input]);
  for (const layer of layers) {
    if (!asGiven.has(layer.inputs[0] ?? '')) continue;
    if (layer.kind === 'Rescaling') return layer;
    if (passing.has(layer.kind)) asGiven.add(layer.path);
  }
  return undefined;
}

/**
 * Fewest of the 255 levels between black and white that must reach the network: one that divides by 127 or 255 sees
 * next to nothing of fewer.
 */
const levelsMin = 32;

/** A warning for the user, where the job leaves the network less than it divides; null otherwise. */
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
    `spec.model.input scales pixels, and the network does so again in its layer ${layer.path.replace(/^backbone\//, '')}: ` +
    'it would see next to nothing; expected {range: [0, 255]}'
  );
}
