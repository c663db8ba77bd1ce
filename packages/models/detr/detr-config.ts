// Parses the config.json of DETR. A setting that would change the model's outputs is rejected by name.

import { z } from 'zod';
import { parseConfig } from '../sources/model-file.ts';
import { resnet, resnetConfig } from '../torch/families/resnet.ts';
import type { TorchArchitecture } from '../torch/torch-architecture.ts';
import { common, count, dropoutRate } from '../transformers/config-fields.ts';

const timmResnet = z.enum(Object.keys(resnet.timm)).transform((name) => resnet.timm[name] as TorchArchitecture);
const timmBackbone = z
  .object({ model_type: z.literal('timm_backbone'), backbone: timmResnet, output_stride: z.literal(32).nullish() })
  .transform(({ backbone }) => backbone);
const transformersBackbone = z
  .looseObject({ model_type: z.literal('resnet') })
  .transform((config): unknown => config)
  .pipe(resnetConfig);

const detrSchema = z.object({
  architectures: z.tuple([z.literal('DetrForObjectDetection')]).nullish(),
  id2label: common.id2label,
  backbone: timmResnet.nullish(),
  backbone_config: z.union([timmBackbone, transformersBackbone], 'expected a ResNet without dilation').nullish(),
  dilation: z.literal(false).nullish(),
  num_channels: z.literal(3).default(3),
  position_embedding_type: z.literal('sine').default('sine'),
  activation_function: z.literal('relu').default('relu'),
  d_model: count.multipleOf(4).default(256),
  num_queries: count.default(100),
  encoder_layers: count.default(6),
  encoder_attention_heads: count.default(8),
  encoder_ffn_dim: count.default(2048),
  decoder_layers: count.default(6),
  decoder_attention_heads: count.default(8),
  decoder_ffn_dim: count.default(2048),
  dropout: dropoutRate.default(0.1),
  attention_dropout: dropoutRate.default(0),
});

export type DetrConfig = z.infer<typeof detrSchema>;

/** Returns null for another architecture. Throws NotSupported; `what` names the model in errors. */
export function detrConfig(json: unknown, what: string): DetrConfig | null {
  if (!z.object({ model_type: z.literal('detr') }).safeParse(json).success) return null;
  return parseConfig(detrSchema, json, `${what}: config.json`);
}
