// Makes a network for pictures take clips, where the task's samples are clips.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { Graph, Weights } from '@thaw/common/model/graph.ts';
import { inputShapeOf } from '@thaw/common/model/grid.ts';
import { replaceHead } from '@thaw/common/model/head.ts';
import { inflate } from '@thaw/common/model/inflate.ts';
import type { ModelSource } from './model-source.ts';

interface Wanted {
  /** Name of the last layer to keep. Layers after it are left out, as they may depend on the size of a picture. */
  readonly cut: string;
  readonly sampleShape: readonly number[];
}

/** Part of the digest that changes with the way of inflating, so that no results of an earlier way are used. */
const inflationRule = 'inflated 1';

/**
 * Returns the source as it is, or inflated up to the cut if it takes pictures and the samples are clips. Throws
 * JobInvalid (unknown cut) or NotSupported.
 */
export function forSamples(source: ModelSource, wanted: Wanted): ModelSource {
  const network = networkFor(source, wanted);
  if (!network) return source;
  return { ...source, ...network, isInflated: true, digest: digestOfJson([inflationRule, source.digest]) };
}

/** The network inflated for such samples; null if it takes them already. Weights may be missing. */
export function networkFor(
  { graph, weights = new Map() }: { readonly graph: Graph; readonly weights?: Weights },
  { cut, sampleShape }: Wanted,
): { readonly graph: Graph; readonly weights: Weights } | null {
  const [frames, ...inputShape] = sampleShape;
  if (frames === undefined || inputShape.length !== 3 || inputShapeOf(graph).length !== 3) return null;
  return inflate(replaceHead(graph, { cut, head: [], inputShape }), weights, frames);
}
