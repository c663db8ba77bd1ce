// Summarizes a model for job authors: its size, its blocks and their `last(n)` values, its cut points and its
// preprocessing. Pure.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { blocksOf, cutPointsOf } from '@thaw/graph/stages/blocks.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import type { Modality, ModelFacts } from '@thaw/tasks/modalities/modality.ts';
import { sequenceLengthMax } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { modalities } from '@thaw/tasks/tasks.ts';

export interface ModelSummary {
  readonly source: string;
  readonly origin: string;
  /** Shape of one sample. */
  readonly inputShape: readonly number[];
  readonly input?: { readonly height: number; readonly width: number };
  /** The model's preprocessing; null if the source does not specify it. */
  readonly preprocessing: NonNullable<ModelSource['preprocessing']> | null;
  /** A guess at the preprocessing, if the source does not specify it. */
  readonly likelyPreprocessing?: string;
  /** A description of the specified or guessed preprocessing. */
  readonly preparation: string;
  readonly parameters: number;
  /** Number of parameters in the backbone, up to the cut. */
  readonly parametersToCut: number;
  /** Name of the layer where the model is cut, as `model.cut` in a job has it. */
  readonly cut: string;
  /** Blocks up to the cut, from input to output. */
  readonly blocks: readonly BlockSummary[];
  readonly layers: readonly LayerSummary[];
}

export interface BlockSummary {
  readonly name: string;
  /** The n for which `last(n)` selects this block and all after it. */
  readonly last: number;
  /** The last cut point before the next block. */
  readonly cut: string;
  readonly outputShape: readonly number[];
  /** Paths of the block's layers that have weights. */
  readonly layers: readonly string[];
  readonly parameters: number;
}

export interface LayerSummary {
  /** Path of the layer, which `trainable` patterns match. */
  readonly path: string;
  readonly kind: string;
  readonly outputShape: readonly number[];
  readonly parameters: number;
  /** True if only one tensor is live after the layer, so that the model can be cut here. */
  readonly cutPoint: boolean;
  /** True if the layer is part of the backbone. */
  readonly kept: boolean;
}

type Described = Pick<ModelSource, 'graph' | 'preprocessing' | 'modelName' | 'defaultCut' | 'origin'>;

/**
 * Summarizes a model, cut at `wantedCut` or its default. Throws JobInvalid for an unknown layer, or ModelInvalid if no
 * task supports its input shape.
 */
export function modelSummary(source: string, model: Described, wantedCut?: string): ModelSummary {
  const { graph, preprocessing, modelName, defaultCut, origin } = model;
  const { modality, likely } = modalityFor({ source, graph, name: modelName });
  const inputShape = inputShapeOf(graph);
  const [height, width, channels] = inputShape;
  const cut = wantedCut ?? defaultCut;
  const backbone = replaceHead(graph, { cut, head: [], inputShape });
  const kept = new Set(backbone.layers.map(({ path }) => path));
  const cutPoints = new Set(cutPointsOf(graph));
  return {
    source,
    origin,
    inputShape,
    ...(height !== undefined && width !== undefined && channels !== undefined && { input: { height, width } }),
    preprocessing: preprocessing ?? null,
    ...(!preprocessing && { likelyPreprocessing: likely }),
    preparation: preprocessing
      ? `${modality.describe(preprocessing)}${maxLengthText(graph)}`
      : `the source specifies no preprocessing, so the job must set it. ${likely}`,
    parameters: parametersOf(graph.layers),
    parametersToCut: parametersOf(backbone.layers),
    cut: withoutBackbonePrefix(backbone.output),
    blocks: blockSummaries(backbone),
    layers: graph.layers.map((layer) => ({
      path: layer.path,
      kind: layer.kind,
      outputShape: layer.outputShape,
      parameters: parametersOf([layer]),
      cutPoint: cutPoints.has(layer.path),
      kept: kept.has(layer.path),
    })),
  };
}

/** Describes the maximum sequence length, for text models with a position limit. */
function maxLengthText(graph: Graph): string {
  if (inputShapeOf(graph).length > 1) return '';
  const contextLength = contextLengthOf(graph);
  return Number.isFinite(contextLength)
    ? `, or up to ${Math.min(contextLength, sequenceLengthMax)} with model.input.tokens`
    : '';
}

/** Finds the modality that accepts the model's input. `likely` describes its guess at the preprocessing. */
function modalityFor(model: ModelFacts): { readonly modality: Modality; readonly likely: string } {
  for (const modality of modalities) {
    const likely = modality.likely(model);
    if (likely !== null) return { modality, likely };
  }
  const found = `found an input of shape [${inputShapeOf(model.graph)}]`;
  throw new ThawError('ModelInvalid', `${found}, which no task supports`);
}

function blockSummaries(backbone: Graph): BlockSummary[] {
  const indexOf = new Map(backbone.layers.map(({ path }, index) => [path, index]));
  const byPath = new Map(backbone.layers.map((layer) => [layer.path, layer]));
  const cutPoints = cutPointsOf(backbone);
  const blocks = blocksOf(backbone);
  return blocks.map(({ name, layers }, index) => {
    const next = indexOf.get(blocks[index + 1]?.layers[0] ?? '') ?? backbone.layers.length;
    const cut = cutPoints.findLast((path) => (indexOf.get(path) as number) < next) ?? backbone.output;
    return {
      name,
      last: blocks.length - index,
      cut: withoutBackbonePrefix(cut),
      outputShape: byPath.get(cut)?.outputShape ?? [],
      layers,
      parameters: parametersOf(layers.map((path) => byPath.get(path) as Layer)),
    };
  });
}

function withoutBackbonePrefix(path: string): string {
  return path.replace(/^backbone\//, '');
}
