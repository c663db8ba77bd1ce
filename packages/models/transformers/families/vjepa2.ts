// V-JEPA 2 (Assran et al., 2025), a self-supervised video encoder. Its own classifier has four extra blocks that no
// Thaw head matches, so the classifier is dropped. The `transformers` export has the encoder alone.

import { z } from 'zod';
import { count, dropoutRate, encoderFacts, epsilon, patchEncoder } from '../config-fields.ts';
import type { ClipFamily, TorchEncoder } from '../family.ts';
import { filled } from '../layouts.ts';

const torch: TorchEncoder = {
  className: 'VJEPA2Model',
  config: ({ blocks, heads, width, inner, epsilon, patch, tubelet }, { frames, height }) => ({
    model_type: 'vjepa2',
    num_hidden_layers: blocks,
    num_attention_heads: heads,
    hidden_size: width,
    // transformers truncates the product, which a rounded ratio could make too small.
    mlp_ratio: (inner % width === 0 ? inner : inner + 0.5) / width,
    layer_norm_eps: epsilon,
    patch_size: patch,
    tubelet_size: tubelet,
    crop_size: height,
    frames_per_clip: frames,
    pred_num_hidden_layers: 0,
    pred_num_attention_heads: 1,
    pred_num_mask_tokens: 1,
    pred_hidden_size: 1,
  }),
  /** The class always has a predictor. This is the smallest one, so that loading reports no missing weights. */
  complete(tensors, { width }) {
    const shapes = {
      'embeddings.mask_tokens': [1, 1, 1, 1],
      'embeddings.predictor_embeddings.weight': [1, width],
      'embeddings.predictor_embeddings.bias': [1],
      'layernorm.weight': [1],
      'layernorm.bias': [1],
      'proj.weight': [width, 1],
      'proj.bias': [width],
    };
    for (const [name, shape] of Object.entries(shapes)) tensors.set(`predictor.${name}`, filled(shape, 0));
  },
  tokens: 'self.encoder.get_vision_features(segments)',
  resizing: ({ height }) => ({ ofConfig: `config.crop_size = ${height}` }),
};

export const vjepa2: ClipFamily = {
  type: 'vjepa2',
  title: 'V-JEPA 2',
  // Predictor settings are ignored: only pretraining uses the predictor.
  config: z
    .object({
      ...patchEncoder,
      num_hidden_layers: count.default(24),
      num_attention_heads: count.default(16),
      hidden_size: count.default(1024),
      in_chans: z.literal(3).default(3),
      patch_size: count.default(16),
      tubelet_size: count.default(2),
      mlp_ratio: z.number().gt(0).default(4),
      layer_norm_eps: epsilon.default(1e-6),
      drop_path_rate: dropoutRate.default(0),
    })
    .transform((config) => {
      const { attention_probs_dropout_prob: attention, drop_path_rate: branches } = config;
      return {
        ...encoderFacts(config, Math.trunc(config.hidden_size * config.mlp_ratio)),
        labels: [],
        dropout: { ...(attention && { attention }), branches },
        patch: config.patch_size,
        tubelet: config.tubelet_size,
        // A clip of this size takes about 2 s on a CPU. The pretraining size, 16 frames at 256 px, takes about 30 s.
        usualSize: { frames: 8, side: 112 },
        hasAbsolutePositions: false,
        isNormed: true,
      };
    }),
  names: {
    backbone: 'vjepa2.',
    block: 'encoder.layer.',
    modules: {
      patches: 'encoder.embeddings.patch_embeddings.proj', norm: 'encoder.layernorm',
      query: 'attention.query', key: 'attention.key', value: 'attention.value', output: 'attention.proj',
      norm1: 'norm1', norm2: 'norm2', mlp1: 'mlp.fc1', mlp2: 'mlp.fc2',
    }, // biome-ignore format: a table
    classifier: {},
  },
  torch,
  usual: {
    // Frames that are far apart hide the motion that this model encodes (ADR 36).
    preprocessing: { framesPerSecond: 4, sampling: 'dense' },
    largeDatasetSize: 224,
    // This learning rate suits the patch embeddings, in which some dimensions are 15 times larger than the rest.
    usualRate: 1e-4,
    // A coarser grid scored below all patches in float32 in four of five folds (ADR 17).
    usualFeatures: { grid: 2, precision: 'float16' },
    // Mean pooling over all patches loses motion information.
    usualHead: [{ attentivePooling: { heads: 16 } }],
  },
};
