// The vision encoder of X-CLIP (Ni et al., 2022): CLIP's ViT on each frame, with a message token through which the frames
// attend to each other in every block. The text encoder is dropped.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Add } from '@thaw/graph/infer.ts';
import { z } from 'zod';
import { addAttention, addMlp } from '../add-blocks.ts';
import { count, dropoutRate, epsilon } from '../config-fields.ts';
import type { ClipEncoding, ClipFacts, ClipFamily, TorchEncoder } from '../family.ts';
import { negativeZeros, withoutTimeAxis, withTimeAxis } from '../layouts.ts';
import { resizePositionEmbeddings, withClassToken } from '../position-embeddings.ts';

const visionConfig = z.object({
  num_hidden_layers: count.default(12),
  num_attention_heads: count.default(12),
  hidden_size: count.default(768),
  intermediate_size: count.default(3072),
  hidden_act: z.literal('quick_gelu').default('quick_gelu'),
  layer_norm_eps: epsilon.default(1e-5),
  attention_dropout: dropoutRate.default(0),
  num_channels: z.literal(3).default(3),
  image_size: count.default(224),
  patch_size: count.default(32),
  num_frames: count.default(8),
});

const torch: TorchEncoder = {
  className: 'XCLIPVisionModel',
  config: ({ blocks, heads, width, inner, epsilon, patch }, { frames, height }) => ({
    model_type: 'xclip_vision_model',
    num_hidden_layers: blocks,
    num_attention_heads: heads,
    hidden_size: width,
    intermediate_size: inner,
    hidden_act: 'quick_gelu',
    layer_norm_eps: epsilon,
    patch_size: patch,
    image_size: height,
    num_frames: frames,
  }),
  /** The class token stays in the first position embedding. */
  complete(tensors, { width }) {
    const name = 'embeddings.patch_embedding.weight';
    tensors.set(name, withoutTimeAxis(tensors.get(name) as Tensor));
    tensors.set('embeddings.class_embedding', negativeZeros([width]));
  },
  tokens: 'self.encoder(segments.flatten(0, 1), interpolate_pos_encoding=True).pooler_output',
  submodule: 'vision_model',
  // Another count in the config would not fit the weights of the temporal transformer, which Thaw does not use.
  resizing: ({ frames }) => ({ ofEncoder: `for layer in encoder.encoder.layers: layer.num_frames = ${frames}` }),
};

export const xclip: ClipFamily = {
  type: 'xclip',
  title: 'X-CLIP',
  config: z.object({ vision_config: visionConfig.prefault({}) }).transform(({ vision_config: config }) => ({
    blocks: config.num_hidden_layers,
    heads: config.num_attention_heads,
    width: config.hidden_size,
    inner: config.intermediate_size,
    epsilon: config.layer_norm_eps,
    labels: [],
    dropout: { attention: config.attention_dropout },
    patch: config.patch_size,
    tubelet: 1,
    usualSize: { frames: config.num_frames, side: config.image_size },
    hasAbsolutePositions: true,
    isNormed: true,
  })),
  names: {
    backbone: 'vision_model.',
    block: 'encoder.layers.',
    modules: {
      patches: 'embeddings.patch_embedding', places: 'embeddings.position_embedding',
      first_norm: 'pre_layernorm', norm: 'post_layernorm', norm1: 'layer_norm1', norm2: 'layer_norm2',
      query: 'self_attn.q_proj', key: 'self_attn.k_proj', value: 'self_attn.v_proj', output: 'self_attn.out_proj',
      message: 'message_fc', message_norm: 'message_ln', mlp1: 'mlp.fc1', mlp2: 'mlp.fc2',
      message_query: 'message_attn.q_proj', message_key: 'message_attn.k_proj',
      message_value: 'message_attn.v_proj', message_output: 'message_attn.out_proj',
    }, // biome-ignore format: a table
    classifier: {},
  },
  // It was trained on frames that are spread over whole videos.
  usual: { preprocessing: { sampling: 'uniform' }, usualFeatures: { precision: 'float16' }, keepsCrop: true },
  encode,
  torch,
  moduleOf: (name) => (name.endsWith('.patch_embedding') ? { name, isPerFrame: true } : { name }),

  /** Gives the patch kernel a time axis, resizes the position embeddings, and folds the class token into the first one. */
  fold(tensors, _facts, graph: Graph) {
    const name = (part: string): string => `vision_model.embeddings.${part}`;
    const [kernelName, tableName] = [name('patch_embedding.weight'), name('position_embedding.weight')];
    const [kernel, table, token] = [kernelName, tableName, name('class_embedding')].map((one) => tensors.get(one));
    if (!kernel || !table || !token) return void tensors.delete(tableName);
    const [, rows = 0, columns = 0] = graph.layers.find(({ kind }) => kind === 'Conv3D')?.outputShape ?? [];
    const resized = resizePositionEmbeddings(table, [rows, columns], { tokens: 1, antialias: false });
    tensors.set(kernelName, withTimeAxis(kernel));
    tensors.set(tableName, withClassToken(resized, token));
  },
};

/** The number of frames, and of each frame's tokens: its class token and its patches. */
interface TokenLayout {
  readonly frames: number;
  readonly tokens: number;
}

/** The features are the class tokens, as a feature map with one cell per frame. */
function encode(add: Add, clip: string, facts: ClipFacts, [frames, rows, columns]: ClipEncoding['grid']): ClipEncoding {
  const { width, patch, epsilon } = facts;
  const layout = { frames, tokens: 1 + rows * columns };
  const window = [1, patch, patch];
  let x = add('patches', 'Conv3D', [clip], { filters: width, kernel_size: window, strides: window, use_bias: false });
  x = add('patches_row', 'Reshape', [x], { target_shape: [frames, rows * columns, width] });
  x = add('class_place', 'ZeroPadding2D', [x], { padding: [[0, 0], [1, 0]] }); // biome-ignore format: two pairs
  x = add('patches_places', 'Reshape', [x], { target_shape: [frames * layout.tokens, width] });
  x = add('places', 'Positions', [x], { input_dim: layout.tokens, sequences: frames });
  x = add('first_norm', 'LayerNormalization', [x], { epsilon });
  for (let index = 0; index < facts.blocks; index++)
    x = addBlock((part, ...rest) => add(`block_${index}_${part}`, ...rest), x, facts, layout);
  const normed = add('norm', 'LayerNormalization', [classTokens(add, x, facts, layout)], { epsilon });
  return { tokens: normed, grid: [frames, 1, 1] };
}

function classTokens(add: Add, x: string, { width }: ClipFacts, { frames, tokens }: TokenLayout): string {
  const byFrame = add('by_frame', 'Reshape', [x], { target_shape: [frames, tokens, width] });
  const taken = add('class_token', 'Take', [byFrame], { axis: 1, indices: [0] });
  return add('class_tokens', 'Reshape', [taken], { target_shape: [frames, width] });
}

function addBlock(add: Add, x: string, facts: ClipFacts, layout: TokenLayout): string {
  const { width, epsilon } = facts;
  const { frames, tokens } = layout;
  const norm = (name: string, input: string): string => add(name, 'LayerNormalization', [input], { epsilon });
  const reshape = (name: string, input: string, ...shape: number[]): string =>
    add(name, 'Reshape', [input], { target_shape: shape });
  const message = add('message', 'Dense', [classTokens(add, x, facts, layout)], { units: width, activation: 'linear' });
  const addToMessage: Add = (part, ...rest) => add(`message_${part}`, ...rest);
  const exchanged = addToMessage('add', 'Add', [
    message,
    addAttention(addToMessage, norm('message_norm', message), facts),
  ]);
  const appended = add('append', 'Concatenate', [reshape('frame_rows', x, frames, tokens * width), exchanged]);
  const extended = reshape('extended', appended, frames * (tokens + 1), width);
  const attention = addAttention(add, norm('norm1', extended), facts, { config: { sequences: frames } });
  const byFrame = reshape('attended_by_frame', add('add1', 'Add', [extended, attention]), frames, tokens + 1, width);
  const frameTokens = add('without_message', 'Take', [byFrame], { axis: 1, indices: [...Array(tokens).keys()] });
  const attended = reshape('attended', frameTokens, frames * tokens, width);
  return add('add2', 'Add', [attended, addMlp(add, norm('norm2', attended), facts, 'quick_gelu')]);
}
