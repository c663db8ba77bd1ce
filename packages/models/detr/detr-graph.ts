// Builds DETR (Carion et al., ECCV 2020): a ResNet, a transformer encoder over its last feature map, and a decoder that
// turns learned object queries into detections. Tensor names are those of the published checkpoints.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import { addQueryHeads } from '@thaw/graph/query-heads.ts';
import { lastName } from '../keras/stored-layer.ts';
import { resnet50 } from '../torch/families/resnet.ts';
import type { TorchGraph } from '../torch/torch-architecture.ts';
import type { ModuleSettings } from '../torch/torch-builder.ts';
import { plainWeight, sameWeight } from '../torch/torch-weights.ts';
import { renamed } from '../torch/transformers-names.ts';
import type { DetrConfig } from './detr-config.ts';

type Add = (name: string, kind: string, inputs: readonly string[], settings?: ModuleSettings) => string;

const headModules: Readonly<Record<string, string>> = {
  classes: 'class_labels_classifier',
  box_1: 'bbox_predictor.layers.0',
  box_2: 'bbox_predictor.layers.1',
  box_3: 'bbox_predictor.layers.2',
};
const epsilon = 1e-5;

/** Builds the model for one image size. The class and box heads are under `headScope`. */
export function detrGraph(config: DetrConfig, size: SampleSize, headScope: 'backbone' | 'head'): TorchGraph {
  const build = config.backbone_config ?? config.backbone ?? resnet50;
  const resnet = renamed(build(size), [[/^(resnet\.)?/, 'model.backbone.conv_encoder.model.']]);
  const layers = new Map(resnet.graph.layers.map((layer) => [layer.path, layer]));
  const stored = new Map(resnet.stored);
  const add: Add = (name, kind, inputs, { module, stored: overrides, ...settings } = {}) => {
    const { path, weights } = addLayer(layers, { path: `backbone/${name}`, kind, config: settings, inputs });
    for (const { name } of weights)
      stored.set(name, overrides?.[lastName(name)] ?? plainWeight(name, { name: `model.${module}` }));
    return path;
  };
  const [rows = 0, columns = 0] = layers.get(resnet.graph.output)?.outputShape ?? [];
  const decoded = addDecoder(add, addEncoder(add, resnet.graph.output, config, [rows, columns]), config);
  const output = addQueryHeads(layers, decoded, { scope: headScope, classes: Object.keys(config.id2label).length });
  for (const [layer, module] of Object.entries(headModules)) {
    for (const { name } of layers.get(`${headScope}/${layer}`)?.weights ?? [])
      stored.set(name, plainWeight(name, { name: module }));
  }
  return { graph: { ...resnet.graph, layers: [...layers.values()], output }, cut: lastName(decoded), stored };
}

/** The encoder's output, with position embeddings for keys and without them for values. */
type Memory = readonly [keys: string, values: string];

function addEncoder(
  add: Add,
  features: string,
  config: DetrConfig,
  [rows, columns]: readonly [number, number],
): Memory {
  const { d_model: width, encoder_attention_heads: heads, encoder_ffn_dim: inner } = config;
  const positions = sinePositions(rows, columns, width);
  const stored = { table: { tensors: [], read: () => positions, write: () => [] } };
  const positioned = (name: string, input: string, block: string): string =>
    add(name, 'Arithmetic', [input], { operation: 'add', table: positions.shape, stored, block });
  const projection = { filters: width, kernel_size: [1, 1], module: 'input_projection' };
  let x = add('encoder_projection', 'Conv2D', [features], projection);
  x = add('encoder_tokens', 'Reshape', [x], { target_shape: positions.shape });
  for (let index = 0; index < config.encoder_layers; index++) {
    const name = `encoder_${index}`;
    const layer = sublayers(add, { name, block: name, module: `encoder.layers.${index}`, width, heads, inner });
    const keys = positioned(`${name}_positions`, x, name);
    x = layer.mlp(layer.attention('self', x, [keys, keys, x]));
  }
  return [positioned('memory_positions', x, 'decoder'), x];
}

/** The decoder is a single block, because all its layers read the memory and the object queries. */
function addDecoder(add: Add, memory: Memory, config: DetrConfig): string {
  const { d_model: width, decoder_attention_heads: heads, decoder_ffn_dim: inner } = config;
  const block = 'decoder';
  const queries = add('decoder_queries', 'Table', [memory[1]], {
    table: [config.num_queries, width],
    learns: true,
    block,
    stored: { table: sameWeight({ name: 'model.query_position_embeddings.weight' }) },
  });
  let x = add('decoder_zeros', 'Rescaling', [queries], { scale: 0, offset: 0 });
  for (let index = 0; index < config.decoder_layers; index++) {
    const name = `decoder_${index}`;
    const layer = sublayers(add, { name, block, module: `decoder.layers.${index}`, width, heads, inner });
    const keys = add(`${name}_self_positions`, 'Add', [x, queries]);
    x = layer.attention('self', x, [keys, keys, x]);
    x = layer.mlp(layer.attention('cross', x, [add(`${name}_cross_positions`, 'Add', [x, queries]), ...memory]));
  }
  return add('decoder_norm', 'LayerNormalization', [x], { epsilon, block, module: 'decoder.layernorm' });
}

interface TransformerLayer {
  readonly name: string;
  readonly block: string;
  readonly module: string;
  readonly width: number;
  readonly heads: number;
  /** Hidden size of the MLP. */
  readonly inner: number;
}

/** Returns builders for the post-norm residual sublayers of one transformer layer. */
function sublayers(add: Add, { name, block, module, width, heads, inner }: TransformerLayer) {
  const dense = (part: string, input: string, within: string, settings = {}): string =>
    add(`${name}_${part}`, 'Dense', [input], { units: width, block, module: `${module}.${within}`, ...settings });
  const residual = (part: string, inputs: readonly string[], within: string): string => {
    const sum = add(`${name}_${part}_add`, 'Add', inputs);
    const settings = { epsilon, block, module: `${module}.${within}_layer_norm` };
    return add(`${name}_${part}_norm`, 'LayerNormalization', [sum], settings);
  };
  return {
    attention(kind: 'self' | 'cross', x: string, [queries, keys, values]: readonly [string, string, string]): string {
      const within = kind === 'self' ? 'self_attn' : 'encoder_attn';
      const projected = [
        dense(`${kind}_query`, queries, `${within}.q_proj`),
        dense(`${kind}_key`, keys, `${within}.k_proj`),
        dense(`${kind}_value`, values, `${within}.v_proj`),
      ];
      const attended = add(`${name}_${kind}_attention`, 'Attention', projected, { heads });
      return residual(kind, [x, dense(`${kind}_output`, attended, `${within}.out_proj`)], within);
    },
    mlp(x: string): string {
      const hidden = dense('mlp1', x, 'fc1', { units: inner, activation: 'relu' });
      return residual('mlp', [x, dense('mlp2', hidden, 'fc2')], 'final');
    },
  };
}

/** 2D sinusoidal position embeddings, [rows * columns, width]. The first half of the channels encodes the row. */
function sinePositions(rows: number, columns: number, width: number): Tensor {
  const half = width / 2;
  const data = Float32Array.from({ length: rows * columns * width }, (_, index) => {
    const [cell, channel] = [Math.floor(index / width), index % width];
    const [position, size] = channel < half ? [Math.floor(cell / columns), rows] : [cell % columns, columns];
    const wavelength = 10_000 ** ((2 * Math.floor((channel % half) / 2)) / half);
    const angle = (2 * Math.PI * (position + 1)) / (size + 1e-6) / wavelength;
    return channel % 2 === 0 ? Math.sin(angle) : Math.cos(angle);
  });
  return { shape: [rows * columns, width], data };
}
