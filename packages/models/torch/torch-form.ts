// Finds the timm or transformers architecture of a trained model, by building each candidate and comparing layer by
// layer. Layer names are ignored, so a model is recognized whichever file formats it has passed through.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { timmArchitectures, transformersClasses } from '../families.ts';
import type { TorchArchitecture, TorchGraph } from './torch-architecture.ts';
import { torchTensors } from './torch-weights.ts';

export interface TorchForm {
  /** The config.json fields for the architecture and its sizes. */
  readonly config: object;
  /** The weights by the library's names. */
  tensorsOf(weights: Weights): Weights;
}

/**
 * Returns the matching timm architecture, or null if none matches or the head has extra layers. If architectures differ
 * only in their published weights, the first one wins.
 */
export function timmForm(graph: Graph): TorchForm | null {
  for (const [architecture, build] of timmArchitectures) {
    const built = builtLike(graph, build);
    if (!built) continue;
    const sized = built.isOfOneSize && { model_args: { img_size: inputShapeOf(graph).slice(0, 2) } };
    return formOf(graph, built, { architecture, ...sized });
  }
  return null;
}

/** Returns the matching transformers image classification class, or null. */
export function transformersClassForm(graph: Graph): TorchForm | null {
  const [height, width] = inputShapeOf(graph);
  for (const { type, className, config, configsOf } of transformersClasses) {
    for (const sizes of configsOf(graph)) {
      const build = config.safeParse(sizes).data;
      const built = build && builtLike(graph, build);
      if (!built || (built.isOfOneSize && height !== width)) continue;
      const named = { architectures: [`${className}ForImageClassification`], model_type: type };
      return formOf(graph, built, { ...named, ...sizes, ...(built.isOfOneSize && { image_size: height }) });
    }
  }
  return null;
}

function formOf(graph: Graph, built: TorchGraph, config: object): TorchForm {
  const [actual = [], candidateWeights = []] = [graph, built.graph].map(({ layers }) =>
    layers.flatMap(({ weights }) => weights),
  );
  const renamed = (weights: Weights): Weights =>
    new Map(candidateWeights.map(({ name }, i) => [name, weights.get(actual[i]?.name ?? '') as Tensor]));
  return { config, tensorsOf: (weights) => torchTensors(built, renamed(weights)) };
}

/** Builds an architecture at the graph's input size. Returns null at the first layer that differs from the graph. */
function builtLike(graph: Graph, build: TorchArchitecture): TorchGraph | null {
  const [[height = 0, width = 0, ...channels], [classes, ...more]] = [inputShapeOf(graph), outputShapeOf(graph)];
  if (String(channels) !== '3' || more.length > 0) return null;
  const unmatched = graph.layers.filter(computes).reverse();
  const onLayer = (layer: Layer): void => {
    if (!computes(layer)) return;
    const actual = unmatched.pop();
    if (actual && signatureOf(actual, unmatched.length === 0) === signatureOf(layer, unmatched.length === 0)) return;
    throw new ThawError('ModelInvalid', `${layer.path} does not match`);
  };
  try {
    const built = build({ height, width, classes, onLayer });
    return unmatched.length === 0 ? built : null;
  } catch (thrown) {
    if (thrown instanceof ThawError) return null;
    throw thrown;
  }
}

/** Whether a layer computes something in inference. */
function computes({ kind }: Layer): boolean {
  return kind !== 'Dropout';
}

/** Returns a layer's signature for comparison. The last activation is ignored, because PyTorch models return logits. */
function signatureOf(layer: Layer, isLast: boolean): string {
  const settings = { ...kindOf(layer).keras(layer), ...(isLast && { activation: 'linear' }) };
  return JSON.stringify([layer.kind, layer.outputShape, settings]);
}
