// The layer that standardizes a linear probe's features. It exists only in training: trainers measure its statistics
// before the first step, and the export folds it into the output layer.

import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from './graph.ts';
import type { Layer } from './layers/layer.ts';

export const standardizationPath = 'head/standardization';
export const standardizationWeights: readonly string[] = ['mean', 'variance'].map(
  (name) => `${standardizationPath}/${name}`,
);

/** Maximum number of features. Their statistics must fit in one all-reduce message. */
export const standardizedFeaturesMax = 8192;

export function standardizationOf({ layers }: Pick<Graph, 'layers'>): Layer | undefined {
  return layers.find(({ path }) => path === standardizationPath);
}

export function withoutStandardization(graph: Graph): Graph {
  const removed = standardizationOf(graph);
  if (!removed) return graph;
  const layers = graph.layers
    .filter((layer) => layer !== removed)
    .map((layer) => (layer.inputs[0] === removed.path ? { ...layer, inputs: removed.inputs } : layer));
  return { ...graph, layers };
}

/** Names of the kernel and the bias that follow the standardization; empty without one. */
export function linearProbeWeights({ layers }: Graph): string[] {
  return layers.find(({ inputs }) => inputs[0] === standardizationPath)?.weights.map(({ name }) => name) ?? [];
}

/** Returns the weights of withoutStandardization(graph): W' = W / σ and b' = b − μ·W'. */
export function foldStandardization(graph: Graph, weights: Weights): Weights {
  const [kernelName, biasName] = linearProbeWeights(graph);
  if (kernelName === undefined || biasName === undefined) return weights;
  const [kernel, bias, mean, variance] = [kernelName, biasName, ...standardizationWeights].map((name) =>
    weights.get(name),
  ) as [Tensor, Tensor, Tensor, Tensor];
  const outputs = bias.data.length;
  const scaled = kernel.data.map((value, i) => value / Math.sqrt(variance.data[Math.floor(i / outputs)] as number));
  const shifted = bias.data.map((value, output) =>
    mean.data.reduce((sum, center, input) => sum - center * (scaled[input * outputs + output] as number), value),
  );
  return new Map([...weights].filter(([name]) => !standardizationWeights.includes(name)))
    .set(kernelName, { shape: kernel.shape, data: scaled })
    .set(biasName, { shape: bias.shape, data: shifted });
}
