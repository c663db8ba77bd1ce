// V-JEPA 2 (Assran et al., 2025), which was trained on clips without labels. Its own classifier has four more blocks,
// which no head of a job has: it is left out, and results keep Thaw's names.

import { z } from 'zod';
import { count, dropped, encoderFacts, epsilon, patchEncoder } from '../config-fields.ts';
import type { ClipFamily } from '../family.ts';

export const vjepa2: ClipFamily = {
  type: 'vjepa2',
  title: 'V-JEPA 2',
  // What the config says of the predictor, which only its own training needs, is passed over.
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
      drop_path_rate: dropped.default(0),
    })
    .transform((config) => {
      const { attention_probs_dropout_prob: attention, drop_path_rate: branches } = config;
      return {
        ...encoderFacts(config, Math.trunc(config.hidden_size * config.mlp_ratio)),
        labels: [],
        dropout: { ...(attention && { attention }), branches },
        patch: config.patch_size,
        tubelet: config.tubelet_size,
        // A processor reads such a clip in some two seconds; at the size that the network was trained on, 16 frames of
        // 256 pixels, it would take half a minute.
        usualSize: { frames: 8, side: 112 },
        hasPlaces: false,
        isNormed: true,
      };
    }),
  names: {
    network: 'vjepa2.',
    block: 'encoder.layer.',
    modules: {
      patches: 'encoder.embeddings.patch_embeddings.proj', norm: 'encoder.layernorm',
      query: 'attention.query', key: 'attention.key', value: 'attention.value', output: 'attention.proj',
      norm1: 'norm1', norm2: 'norm2', mlp1: 'mlp.fc1', mlp2: 'mlp.fc2',
    }, // biome-ignore format: a table
    classifier: {},
  },
  usual: {
    preprocessing: { framesPerSecond: 4 },
    // The rate is for the vectors of patches, of which some numbers are fifteen times as large as the others.
    usualRate: 1e-4,
    // A coarser grid is behind every patch in float32 in four of five folds (docs/benchmarks.md).
    usualFeatures: { grid: 2, precision: 'float16' },
    // The mean over all patches loses how things moved.
    usualHead: [{ attentivePooling: { heads: 16 } }],
  },
};
