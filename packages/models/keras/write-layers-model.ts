// Writes a graph and its weights as a tfjs layers-model: one functional Keras model that stock tfjs loads. Layer paths
// become names with '_' for '/', because Keras rejects slashes in some names.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { bytePieces } from '@thaw/common/tensors/large-tensor.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { inKerasLayers } from './in-keras-layers.ts';

export interface LayersModelFiles {
  /** Content of model.json. */
  readonly modelJson: object;
  /** Content of the single weight shard, in chunks. Each chunk is valid only until the next one is requested. */
  readonly weightPieces: Iterable<Uint8Array>;
}

export const weightsFileName = 'weights.bin';

export function writeLayersModel(model: Graph, weights: Weights, metadata: object): LayersModelFiles {
  const graph = inKerasLayers(model);
  const specs: object[] = [];
  const tensors: Tensor[] = [];
  for (const layer of graph.layers) {
    for (const { name, shape } of layer.weights) {
      const tensor = weights.get(name);
      invariant(tensor !== undefined, `no value for ${name}`);
      specs.push({ name: `${kerasName(layer.path)}/${stockWeight(layer, name)}`, shape, dtype: 'float32' });
      tensors.push(tensor);
    }
  }
  return {
    modelJson: {
      format: 'layers-model',
      generatedBy: 'thaw',
      convertedBy: null,
      modelTopology: { keras_version: '2.15.0', backend: 'tensorflow', model_config: modelConfig(graph) },
      weightsManifest: [{ paths: [weightsFileName], weights: specs }],
      userDefinedMetadata: metadata,
    },
    weightPieces: piecesOf(tensors),
  };
}

function* piecesOf(tensors: readonly Tensor[]): Iterable<Uint8Array> {
  for (const tensor of tensors) yield* bytePieces(tensor);
}

function modelConfig(graph: Graph): object {
  return {
    class_name: 'Functional',
    config: {
      name: 'thaw',
      layers: graph.layers.map((layer) => ({
        ...stockLayer(graph, layer),
        name: kerasName(layer.path),
        inbound_nodes: layer.inputs.length > 0 ? [layer.inputs.map((input) => [kerasName(input), 0, 0, {}])] : [],
      })),
      input_layers: [[kerasName(graph.input), 0, 0]],
      output_layers: [[kerasName(graph.output), 0, 0]],
    },
  };
}

/**
 * Returns a layer's class and config for tfjs, which has `swish` but not `silu`, cannot flatten a vector and has no
 * Normalization. A Normalization becomes a statistics-only BatchNormalization, or a Rescaling if its statistics are in
 * the config.
 */
function stockLayer(graph: Graph, { path, kind, config, inputs }: Layer): { class_name: string; config: object } {
  const name = kerasName(path);
  const input = graph.layers.find((layer) => layer.path === inputs[0]);
  if (kind === 'Flatten' && input?.outputShape.length === 1) {
    return { class_name: 'Activation', config: { name, activation: 'linear' } };
  }
  if (kind === 'Normalization') return stockNormalization(name, config);
  const activation = config.activation === 'silu' ? 'swish' : config.activation;
  return { class_name: kind, config: { ...config, ...(activation !== undefined && { activation }), name } };
}

function stockNormalization(name: string, { mean, variance }: Layer['config']): { class_name: string; config: object } {
  if ((mean ?? null) === null) {
    const statisticsOnly = { axis: -1, epsilon: 0, scale: false, center: false };
    return { class_name: 'BatchNormalization', config: { name, ...statisticsOnly } };
  }
  const scale = [variance].flat().map((value) => 1 / Math.max(Math.sqrt(Number(value)), 1e-7));
  const offset = [mean].flat().map((value, i) => -Number(value) * (scale[i] as number));
  return { class_name: 'Rescaling', config: { name, scale, offset } };
}

/** Returns the tfjs name of a weight within its layer. */
function stockWeight({ path, kind }: Layer, name: string): string {
  const weightName = name.slice(path.length + 1);
  return kind === 'Normalization' ? `moving_${weightName}` : weightName;
}
