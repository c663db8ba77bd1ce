// GPT-2 (Radford et al., 2019), a causal language model.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { z } from 'zod';
import { addBlocks } from '../add-blocks.ts';
import { common, count, dropoutRate, epsilon } from '../config-fields.ts';
import type { TextFamily } from '../family.ts';
import { joinColumns, splitColumns } from '../layouts.ts';

/** Weight files fuse these three projections into one matrix, c_attn. */
const parts = ['query', 'key', 'value'];

export const gpt2: TextFamily = {
  type: 'gpt2',
  title: 'GPT-2',
  className: 'GPT2',
  causalLmSuffix: 'LMHeadModel',
  config: z
    .object({
      ...common,
      n_layer: count,
      n_head: count,
      n_embd: count,
      n_inner: count.nullish(),
      n_positions: count,
      vocab_size: count,
      layer_norm_epsilon: epsilon.default(1e-5),
      activation_function: z.literal('gelu_new').default('gelu_new'),
      scale_attn_weights: z.literal(true).default(true),
      scale_attn_by_inverse_layer_idx: z.literal(false).default(false),
      tie_word_embeddings: z.literal(true).default(true),
      embd_pdrop: dropoutRate.default(0.1),
      attn_pdrop: dropoutRate.default(0.1),
      resid_pdrop: dropoutRate.default(0.1),
    })
    .transform(({ embd_pdrop: embedded, attn_pdrop: attention, resid_pdrop: hidden, ...config }) => ({
      blocks: config.n_layer,
      heads: config.n_head,
      width: config.n_embd,
      inner: config.n_inner ?? 4 * config.n_embd,
      epsilon: config.layer_norm_epsilon,
      labels: [],
      dropout: { embedded, attention, attended: hidden, mixed: hidden },
      tokens: config.vocab_size,
      positions: config.n_positions,
    })),
  names: {
    backbone: 'transformer.',
    block: 'h.',
    modules: {
      tokens: 'wte', places: 'wpe', norm: 'ln_f', norm1: 'ln_1', norm2: 'ln_2',
      query: 'attn.query', key: 'attn.key', value: 'attn.value', output: 'attn.c_proj', mlp1: 'mlp.c_fc', mlp2: 'mlp.c_proj',
    }, // biome-ignore format: a table
    classifier: {},
  },
  hasInputsFirst: true,

  build(add, tokens, facts) {
    const positioned = add('places', 'Positions', [tokens], { input_dim: facts.positions });
    const hidden = addBlocks(add, positioned, facts, { norms: 'before', activation: 'gelu_tanh', causal: true });
    const normed = add('norm', 'LayerNormalization', [hidden], { epsilon: facts.epsilon });
    const logits = add('vocabulary', 'TiedDense', [normed], { of: tokens, units: facts.tokens });
    return add('softmax', 'Activation', [logits], { activation: 'softmax' });
  },

  gguf: ({ epsilon }) => ({
    architecture: 'gpt2',
    settings: { 'attention.layer_norm_epsilon': { float: epsilon } },
    names: {
      tokens: 'token_embd', places: 'position_embd', norm: 'output_norm', norm1: 'attn_norm', norm2: 'ffn_norm',
      query: 'attn_qkv', key: 'attn_qkv', value: 'attn_qkv', output: 'attn_output', mlp1: 'ffn_up', mlp2: 'ffn_down',
    }, // biome-ignore format: a table
  }),

  fold(tensors) {
    for (const [name, tensor] of [...tensors]) {
      if (!name.includes('.attn.c_attn.')) continue;
      tensors.delete(name);
      const projections = splitColumns(tensor, parts.length);
      for (const [i, part] of parts.entries()) tensors.set(name.replace('c_attn', part), projections[i] as Tensor);
    }
  },
  unfold(tensors) {
    for (const name of [...tensors.keys()].filter((one) => one.includes('.attn.query.'))) {
      const names = parts.map((part) => name.replace('query', part));
      tensors.set(name.replace('query', 'c_attn'), joinColumns(names.map((one) => tensors.get(one) as Tensor)));
      for (const one of names) tensors.delete(one);
    }
  },
  moduleOf(name) {
    const index = parts.findIndex((part) => name.endsWith(`.attn.${part}`));
    if (index < 0) return { name };
    return { name: name.replace(/\w+$/, 'c_attn'), part: { index, count: parts.length } };
  },
};
