// Splits a job's initial weights into the blobs that trainers download. The same model yields the same blobs in every
// job.

import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';

/** A blob is closed once it has this many values. */
const blobFloats = 2 ** 27;

/** Groups the weights into blobs. Weights that trainers use in place, without a copy, come first in layer order. */
export function weightBlobs(graph: Graph, weights: Weights): Weights[] {
  const adapterWeights = new Set(graph.adapters?.flatMap(adapterKernels));
  // Randomly initialized weights are stored separately from the pretrained ones, which other jobs share.
  const isRandomlyInitialized = (name: string): boolean => name.startsWith('head/') || adapterWeights.has(name);
  const inGraph = new Set(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  const fed = fedWeights(graph);
  const select = (is: (name: string) => boolean): Weights => new Map([...weights].filter(([name]) => is(name)));
  const oldClassifier = select((name) => !inGraph.has(name));
  return [
    ...splitIntoBlobs(
      [...fed].filter((name) => !isRandomlyInitialized(name)).map((name) => [name, weights.get(name) as Tensor]),
    ),
    select((name) => !isRandomlyInitialized(name) && inGraph.has(name) && !fed.has(name)),
    select(isRandomlyInitialized),
    ...(oldClassifier.size > 0 ? [oldClassifier] : []),
  ];
}

function splitIntoBlobs(tensors: readonly (readonly [string, Tensor])[]): Weights[] {
  const parts: Map<string, Tensor>[] = [];
  let floats = blobFloats;
  for (const [name, tensor] of tensors) {
    if (floats >= blobFloats) parts.push(new Map());
    floats = (floats >= blobFloats ? 0 : floats) + elementsOf(tensor.shape);
    parts.at(-1)?.set(name, tensor);
  }
  return parts;
}
