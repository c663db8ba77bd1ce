// Opens `builtin:NAME`: a built-in architecture with weights from the user's file, or random weights. Thaw ships no
// weights.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { builtinNames } from '@thaw/graph/builtin-models.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { matchLayers } from '../keras/match-layers.ts';
import { lastName, type StoredLayer } from '../keras/stored-layer.ts';
import { classifierCut } from '../sources/classifier-cut.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import type { ModelSource, OpenOptions } from '../sources/model-source.ts';
import { readTorchWeights } from '../torch/torch-weights.ts';
import { type Architecture, architectureOf } from './architectures.ts';
import { readStoredWeights } from './builtin-weights.ts';

export interface BuiltinTopology
  extends Required<Pick<ModelSource, 'graph' | 'preprocessing' | 'defaultCut' | 'origin'>> {
  readonly architecture: Architecture;
  readonly size: { readonly height: number; readonly width: number };
}

/** Builds a built-in architecture without weights. Throws JobInvalid (unknown name) or ModelInvalid. */
export function builtinTopology(name: string, inputShape: OpenOptions['inputShape'] = []): BuiltinTopology {
  const architecture = architectureOf(name);
  if (!architecture) {
    const known = builtinNames.map((known) => `builtin:${known}`).join(', ');
    throw new ThawError('JobInvalid', `spec.model.source: found "builtin:${name}"; expected ${known}`);
  }
  const [height = architecture.size, width = architecture.size] = inputShape.slice(-3);
  const size = { height, width };
  const graph = architecture.build(size);
  const { preprocessing } = architecture;
  return {
    architecture,
    size,
    graph,
    preprocessing,
    defaultCut: classifierCut(graph),
    origin: `${name} as in keras.applications`,
  };
}

/**
 * Opens a built-in architecture with the job's weights. Throws JobInvalid (unknown name, no weights), SourceNotFound or
 * ModelInvalid.
 */
export async function openBuiltinModel(name: string, options: OpenOptions): Promise<ModelSource> {
  const { weights } = options;
  const { architecture, size: inputSize, graph, preprocessing, defaultCut } = builtinTopology(name, options.inputShape);
  const common = { preprocessing, defaultCut };
  if (weights?.source !== undefined) {
    const stored = await withWeightsField(() => readStoredWeights(weights.source as string, options));
    const { layers, torch, what, warnings = [] } = stored;
    const warningFields = warnings.length > 0 ? { warnings } : {};
    if (torch) {
      return {
        ...(await withWeightsField(async () => torchModel(name, { architecture, inputSize, torch, what }))),
        ...warningFields,
      };
    }
    const values = await withWeightsField(async () =>
      matchLayers(graph, withoutClassifier(layers, architecture), what),
    );
    const published = architecture.arePublished?.(values) === true;
    const matchingGraph = published ? architecture.build({ ...inputSize, published }) : graph;
    const origin = `${name} as in keras.applications, with the weights of ${what}`;
    return {
      ...common,
      graph: matchingGraph,
      weights: values,
      digest: digestOfModel(matchingGraph, values),
      origin,
      ...warningFields,
    };
  }
  if (weights?.none === undefined) {
    throw new ThawError('JobInvalid', `spec.model: found builtin:${name} without weights; expected source or none`);
  }
  invariant(options.seed !== undefined, 'random weights need a seed');
  const values = initialWeights(graph.layers, options.seed);
  const warning = `builtin:${name} starts from random weights (spec.model.weights: none): the model is not pretrained, and frozen layers stay random`;
  const origin = `${name} as in keras.applications, from random weights (seed ${options.seed}): not pretrained`;
  return { ...common, graph, weights: values, digest: digestOfModel(graph, values), origin, warnings: [warning] };
}

interface TorchModel {
  readonly architecture: Architecture;
  readonly inputSize: { readonly height: number; readonly width: number };
  readonly torch: Weights;
  readonly what: string;
}

/** Loads torchvision weights, which need torchvision's variant of the architecture and its preprocessing. */
function torchModel(name: string, { architecture, inputSize, torch, what }: TorchModel): ModelSource {
  const variant = architecture.torch;
  if (!variant || !torch.has(variant.typical)) {
    const known = builtinNames.filter((one) => architectureOf(one)?.torch).map((one) => `builtin:${one}`);
    throw new ThawError(
      'NotSupported',
      `${what}: found PyTorch tensor names (${[...torch.keys()].slice(0, 2).join(', ')}, …) for builtin:${name}; ` +
        `expected torchvision's resnet50 weights for ${known.join(', ')}, or weights with Keras names`,
    );
  }
  const built = variant.build(inputSize);
  const { graph } = built;
  const weights = readTorchWeights({ ...built, unused: /^fc\./ }, torch, what);
  return {
    graph,
    weights,
    digest: digestOfModel(graph, weights),
    preprocessing: variant.preprocessing,
    defaultCut: classifierCut(graph),
    origin: `${name} as in torchvision, with the weights of ${what}`,
  };
}

/** Attributes errors from the model file readers to `spec.model.weights.source` instead of `spec.model.source`. */
async function withWeightsField<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const message = thrown.message.replace(/^spec\.model\.source: /, '');
    throw new ThawError(thrown.code, `spec.model.weights.source: ${message}`, { cause: thrown, data: thrown.data });
  }
}

/** Drops the file's classifier, if any, because the new head replaces it. */
function withoutClassifier(stored: readonly StoredLayer[], { build, size }: Architecture): StoredLayer[] {
  const names = (graph: Graph): string[] => graph.layers.map(({ path }) => lastName(path));
  const square = { height: size, width: size };
  const backbone = new Set(names(build(square)));
  const classifier = new Set(names(build({ ...square, classes: 1 })).filter((name) => !backbone.has(name)));
  return stored.filter(({ name, kind }) => (name === null ? kind !== 'dense' : !classifier.has(lastName(name))));
}
