// Finds out whether timm or transformers has a finished network, by building theirs and comparing layer by layer. Names
// do not count, so a network is found again whichever files it has been through.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { kindOf } from '@thaw/common/layers/layers.ts';
import type { Graph, Layer, Tensor, Weights } from '@thaw/common/model/graph.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/common/model/grid.ts';
import { timmNetworks, transformersClasses } from './families.ts';
import type { TorchGraph, TorchNetwork } from './torch-network.ts';
import { torchTensors } from './torch-weights.ts';

export interface TorchForm {
  /** What config.json has to say of the network's kind and sizes. */
  readonly config: object;
  /** The weights by the library's names. */
  tensorsOf(weights: Weights): Weights;
}

/**
 * The network as timm knows it; null where it is another one or has a head of more layers. Of architectures that differ
 * only in their published weights it is the first.
 */
export function timmForm(graph: Graph): TorchForm | null {
  for (const [architecture, build] of timmNetworks) {
    const built = builtLike(graph, build);
    if (!built) continue;
    const sized = built.isOfOneSize && { model_args: { img_size: inputShapeOf(graph).slice(0, 2) } };
    return formOf(graph, built, { architecture, ...sized });
  }
  return null;
}

/** The network as one of transformers' classes for classifying pictures; null where none is like it. */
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
  const [own = [], theirs = []] = [graph, built.graph].map(({ layers }) => layers.flatMap(({ weights }) => weights));
  const renamed = (weights: Weights): Weights =>
    new Map(theirs.map(({ name }, i) => [name, weights.get(own[i]?.name ?? '') as Tensor]));
  return { config, tensorsOf: (weights) => torchTensors(built, renamed(weights)) };
}

/** Builds a network at the graph's size; null unless it computes the same. Building ends at the first difference. */
function builtLike(graph: Graph, build: TorchNetwork): TorchGraph | null {
  const [[height = 0, width = 0, ...channels], [classes, ...more]] = [inputShapeOf(graph), outputShapeOf(graph)];
  if (String(channels) !== '3' || more.length > 0) return null;
  const left = graph.layers.filter(computes).reverse();
  const onLayer = (layer: Layer): void => {
    if (!computes(layer)) return;
    const own = left.pop();
    if (own && described(own, left.length === 0) === described(layer, left.length === 0)) return;
    throw new ThawError('ModelInvalid', `${layer.path} is another layer`);
  };
  try {
    const built = build({ height, width, classes, onLayer });
    return left.length === 0 ? built : null;
  } catch (thrown) {
    if (thrown instanceof ThawError) return null;
    throw thrown;
  }
}

/** Whether a layer computes something in inference. */
function computes({ kind }: Layer): boolean {
  return kind !== 'Dropout';
}

/** What a layer computes. The last one answers in logits in PyTorch, whatever becomes of them here. */
function described(layer: Layer, isLast: boolean): string {
  const settings = { ...kindOf(layer).keras(layer), ...(isLast && { activation: 'linear' }) };
  return JSON.stringify([layer.kind, layer.outputShape, settings]);
}
