// Adapts a model to the task's clips: inflates a 2D image model to 3D, or repeats a video transformer for each segment.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { inflate } from '@thaw/graph/inflate.ts';
import { withSegments } from '@thaw/graph/segments.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import type { ModelSource } from './model-source.ts';

interface InflateOptions {
  /** Name of the last layer to keep. Later layers are dropped because they may depend on the image size. */
  readonly cut: string;
  readonly sampleShape: readonly number[];
}

/** Version of the inflation method. It is part of the digest, so changing it invalidates cached outputs. */
const inflationRule = 'inflated 1';
const segmentRule = 'segments 1';

/**
 * Inflates an image model up to the cut if the samples are clips; otherwise returns the source unchanged. Throws
 * JobInvalid (unknown cut) or NotSupported.
 */
export function inflateForClips(source: ModelSource, options: InflateOptions): ModelSource {
  const inflated = inflatedModel(source, options);
  if (!inflated) return source;
  return { ...source, ...inflated, isInflated: true, digest: digestOfJson([inflationRule, source.digest]) };
}

/** Adapts a video transformer to the segments in the job's preprocessing settings. Other models are unchanged. */
export function inSegments(source: ModelSource, { segments: to = 1 }: StatedSampling): ModelSource {
  const { segments: from = 1 }: StatedSampling = source.preprocessing ?? {};
  const graph = withSegments(source.graph, { from, to });
  return graph === source.graph ? source : { ...source, graph, digest: digestOfJson([segmentRule, to, source.digest]) };
}

/** Returns the inflated model, or null if the samples need no inflation. Weights are optional. */
export function inflatedModel(
  { graph, weights = new Map() }: { readonly graph: Graph; readonly weights?: Weights },
  { cut, sampleShape }: InflateOptions,
): { readonly graph: Graph; readonly weights: Weights } | null {
  const [frames, ...inputShape] = sampleShape;
  if (frames === undefined || inputShape.length !== 3 || inputShapeOf(graph).length !== 3) return null;
  return inflate(replaceHead(graph, { cut, head: [], inputShape }), weights, frames);
}
