// Finds the features that feed an imported model's classifier. A new head is attached there.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { backboneName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { cutPointsOf } from '@thaw/graph/stages/blocks.ts';

export interface WithFeatures {
  readonly graph: Graph;
  /** Name of a layer that outputs a vector or a feature map. Both have a default head. */
  readonly defaultCut: string;
}

/** Layers between the feature map and the classifier that the default head also has. */
const pooling = new Set(['Reshape', 'GlobalAveragePooling2D']);

export function withFeatures(graph: Graph): WithFeatures {
  const layers = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const before = ({ inputs: [path = ''] }: Layer): Layer => layers.get(path) as Layer;
  const classifierInput = beforeClassifier(graph, layers);
  let pooled = classifierInput;
  while (pooling.has(pooled.kind) && isVector(pooled)) pooled = before(pooled);
  const isPooledMap = pooled.outputShape.length === 3 && isAveraged(pooled, graph);
  const cut = isPooledMap ? pooled : classifierInput;
  if (cut.outputShape.length === 1 || cut.outputShape.length === 3)
    return { graph, defaultCut: backboneName(cut.path) };
  // Tokens are reshaped to a one-column feature map, which the default head averages.
  const config = { target_shape: [-1, 1, cut.outputShape.at(-1)] };
  const column = addLayer(layers, { path: `${cut.path}.as-map`, kind: 'Reshape', config, inputs: [cut.path] });
  const at = graph.layers.indexOf(cut) + 1;
  return { graph: { ...graph, layers: graph.layers.toSpliced(at, 0, column) }, defaultCut: backboneName(column.path) };
}

/** Returns the last cut point before the classifier, or the output if the model has no classifier. */
function beforeClassifier(graph: Graph, layers: ReadonlyMap<string, Layer>): Layer {
  const output = layers.get(graph.output) as Layer;
  const last = graph.layers.findLastIndex((layer) => kindOf(layer).affine);
  const cuts = new Set(cutPointsOf(graph));
  const cut = graph.layers.findLastIndex(({ path }, index) => index < last && cuts.has(path));
  const after = graph.layers.slice(cut + 1);
  const softmax = graph.layers.findIndex(({ kind }, index) => index > last && kind === 'Softmax');
  const hasProbabilities = softmax >= 0 && cuts.has(graph.layers[softmax]?.path ?? '');
  // A distilled model has two parallel classifiers. SqueezeNet's is a convolution, recognized by name or softmax.
  const classifies = (layer: Layer): boolean =>
    layer.outputShape.at(-1) === elementsOf(output.outputShape) &&
    (isVector(layer) || hasProbabilities || /classifier/.test(layer.path));
  const isNormalized = graph.layers.slice(last + 1).some(({ kind }) => kind === 'LayerNormalization');
  const isClassifier = cut >= 0 && !isNormalized && after.filter((layer) => kindOf(layer).affine).every(classifies);
  if (isClassifier) return graph.layers[cut] as Layer;
  const logits = graph.layers.findLast(({ path }, index) => index < softmax && cuts.has(path));
  return hasProbabilities && logits ? logits : output;
}

function isVector({ outputShape }: Layer): boolean {
  return outputShape.at(-1) === elementsOf(outputShape);
}

/** Whether a feature map is already 1 x 1 or goes into global average pooling. */
function isAveraged(map: Layer, { layers }: Graph): boolean {
  return (
    isVector(map) || layers.some(({ kind, inputs }) => kind === 'GlobalAveragePooling2D' && inputs[0] === map.path)
  );
}
